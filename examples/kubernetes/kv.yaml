# Three members and a Redis gateway with TLS. Enter your image, and your domain if it is not cluster.local.
# docs/installation.md has the commands that make the two secrets, and that grow and upgrade the cluster.

# It gives each member its name, and has the addresses of all, whether they are ready or not.
apiVersion: v1
kind: Service
metadata: {name: kv-members}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: kv}
  ports: [{name: gossip, port: 7001}]
---
# Clients connect to tcp://kv:7003.
apiVersion: v1
kind: Service
metadata: {name: kv}
spec:
  clusterIP: None
  selector: {app: kv}
  ports: [{name: coordinator, port: 7003}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: kv}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: kv}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: kv}
spec:
  replicas: 3
  serviceName: kv-members
  # No founder is ready until all of them run.
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: kv}}
  template:
    metadata: {labels: {app: kv}}
    spec:
      # kv takes each member for a machine of its own. Remove this only for a trial on fewer machines.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: kv}}}
      terminationGracePeriodSeconds: 150
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        fsGroup: 7001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: kv
          image: kv:0.8.0
          env:
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            # A pod finds its full name in its own /etc/hosts, before DNS has it.
            - {name: KV_PEERS, value: "kv-members.$(NAMESPACE).svc.cluster.local"}
            - {name: KV_FOUNDERS, value: "kv-0.$(KV_PEERS),kv-1.$(KV_PEERS),kv-2.$(KV_PEERS)"}
            # The founders wait for longer than DNS caches the list of peers.
            - {name: KV_LISTEN_TIME, value: 35s}
            - {name: KV_JOIN, value: "true"}
            - {name: KV_PARTITIONS, value: "256"}
            - {name: KV_KEY_FILE, value: /keys/cluster/cluster.key}
            - {name: KV_CONFIG, value: /data/kv-serve.toml}
          # There is no liveness probe, because kv-serve ends when a daemon does.
          readinessProbe:
            exec: {command: [kv-wait, --self, --timeout, 4s]}
            timeoutSeconds: 8
            periodSeconds: 5
          resources:
            requests: {cpu: 500m}
            limits: {memory: 1Gi}
          securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: cluster, mountPath: /keys/cluster, readOnly: true}
      volumes:
        - {name: cluster, secret: {secretName: kv-cluster, defaultMode: 0440}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 10Gi}}
---
# It creates the gateway's keyspace, and admits its key. It keeps what an admin has altered or revoked since.
apiVersion: batch/v1
kind: Job
metadata: {name: kv-register}
spec:
  ttlSecondsAfterFinished: 60
  template:
    spec:
      restartPolicy: OnFailure
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: {runAsNonRoot: true, fsGroup: 7001, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: register
          image: kv:0.8.0
          command:
            - sh
            - -ec
            - |
              kv-wait --ready --timeout 10m
              kv-keyspace show redis 2>/dev/null || kv-keyspace create redis --kind cp
              key=`kv-access public-key --config /keys/redis/kv.toml`
              kv-access list | grep -qF -e "$key" ||
                kv-access add redis --role write --keyspace-only redis --public-key "$key" --if-absent
          env:
            - {name: KV_ENDPOINT, value: "tcp://kv-members:7003"}
            - {name: KV_KEY_FILE, value: /keys/cluster/cluster.key}
          resources:
            limits: {memory: 128Mi}
          securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: cluster, mountPath: /keys/cluster, readOnly: true}
            - {name: redis, mountPath: /keys/redis, readOnly: true}
      volumes:
        - {name: cluster, secret: {secretName: kv-cluster, defaultMode: 0440}}
        - {name: redis, secret: {secretName: kv-redis, defaultMode: 0440}}
---
apiVersion: v1
kind: Service
metadata: {name: kv-redis}
spec:
  selector: {app: kv-redis}
  ports: [{name: rediss, port: 6379}]
---
# A gateway has a client's key, and never the cluster's.
apiVersion: apps/v1
kind: Deployment
metadata: {name: kv-redis}
spec:
  replicas: 2
  selector: {matchLabels: {app: kv-redis}}
  template:
    metadata: {labels: {app: kv-redis}}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: {runAsNonRoot: true, fsGroup: 7001, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: kv-redis
          image: kv:0.8.0
          command: [kv-redis, --config, /keys/redis/kv.toml]
          readinessProbe: {tcpSocket: {port: 6379}}
          # The service takes a moment to stop sending new connections here.
          lifecycle: {preStop: {exec: {command: [sleep, "5"]}}}
          resources:
            requests: {cpu: 250m}
            limits: {memory: 512Mi}
          securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: redis, mountPath: /keys/redis, readOnly: true}
      volumes:
        - {name: redis, secret: {secretName: kv-redis, defaultMode: 0440}}
