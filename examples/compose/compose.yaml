# Three members and both gateways on one machine: `docker compose up --detach`. It needs the image kv.
# docs/installation.md explains how to build that, and how to use the cluster.

x-container: &container
  image: kv
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-member: &member
  <<: *container
  restart: unless-stopped
  mem_limit: 512m
  stop_grace_period: 30s
  networks:
    default: {aliases: [members]}
  depends_on:
    keys: {condition: service_completed_successfully}
  healthcheck:
    test: [CMD-SHELL, kv-wait --self --timeout 2s]
    interval: 5s
    start_period: 1m

x-member-environment: &member-environment
  KV_FOUNDERS: kv1,kv2,kv3
  KV_PEERS: members
  KV_KEY_FILE: /keys/cluster/cluster.key
  # The commands in the container read the file that kv-serve writes.
  KV_CONFIG: /data/kv-serve.toml

x-gateway: &gateway
  <<: *container
  restart: unless-stopped
  mem_limit: 256m
  depends_on:
    register: {condition: service_completed_successfully}

services:
  keys:
    <<: *container
    command: [bash, /prepare, keys]
    volumes: ["./prepare:/prepare:ro", "cluster-key:/keys/cluster", "redis-keys:/keys/redis", "http-keys:/keys/http"]

  kv1:
    <<: *member
    environment: {<<: *member-environment, KV_MEMBER: "1"}
    volumes: ["data1:/data", "cluster-key:/keys/cluster:ro"]
  kv2:
    <<: *member
    environment: {<<: *member-environment, KV_MEMBER: "2"}
    volumes: ["data2:/data", "cluster-key:/keys/cluster:ro"]
  kv3:
    <<: *member
    environment: {<<: *member-environment, KV_MEMBER: "3"}
    volumes: ["data3:/data", "cluster-key:/keys/cluster:ro"]

  register:
    <<: *container
    command: [bash, /prepare, register]
    volumes:
      ["./prepare:/prepare:ro", "cluster-key:/keys/cluster:ro", "redis-keys:/keys/redis:ro", "http-keys:/keys/http:ro"]
    depends_on:
      kv1: {condition: service_healthy}
      kv2: {condition: service_healthy}
      kv3: {condition: service_healthy}

  # A gateway has a client's key, and never the cluster's.
  redis:
    <<: *gateway
    command: [kv-redis, --config, /keys/redis/kv.toml]
    volumes: ["redis-keys:/keys/redis:ro"]
    ports: ["127.0.0.1:6379:6379"]
  http:
    <<: *gateway
    command: [kv-http, --config, /keys/http/kv.toml]
    volumes: ["http-keys:/keys/http:ro"]
    ports: ["127.0.0.1:7080:7080"]

volumes:
  data1:
  data2:
  data3:
  cluster-key:
  redis-keys:
  http-keys:
