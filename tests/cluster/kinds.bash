# shellcheck shell=bash
# What the tests that run in each kind of keyspace share.

load commands
load gateways

# shellcheck disable=SC2034 # The tests use it.
kinds=(sloppy strict lww cp)

# create_keyspace NAME KIND [OPTION…]
create_keyspace() {
  local -A options=([sloppy]=--kind=ap [strict]=--strict [lww]=--lww [cp]=--kind=cp)
  kv-keyspace create "$1" "${options[$2]}" "${@:3}" >/dev/null
}

# become_client ROLE: from now on, the test has only the file of a new client, and not the cluster's key.
become_client() {
  (umask 077 && kv-access add "client$BATS_TEST_NUMBER" --role "$1" >"$BATS_TEST_TMPDIR/client.toml")
  unset KV_ENDPOINT KV_KEY_FILE
  export KV_CONFIG=$BATS_TEST_TMPDIR/client.toml
}

# start_clients_http: starts a kv-http with the file of become_client. Sets `port`.
start_clients_http() {
  port=$(free_port)
  KV_ALLOW_LOCAL_USERS=true start_gateway http kv-http --config "$KV_CONFIG" --listen "tcp://127.0.0.1:$port"
}
