#!/usr/bin/env bats
# What kv-node compresses its data by: kv.toml(5), node.compression.

load setup

@test "node.compression = zstd: the lowest level has it, and the same pairs are found with either" {
  # So little memory that much of this is merged into the lowest level at once.
  export KV_NODE_MEMORY=64MiB KV_NODE_COMPRESSION=zstd
  start_cluster 1
  awk 'BEGIN { srand(1); for (i = 0; i < 20000; i++) {
    printf "key-%06d\t", i
    for (j = 0; j < 15; j++)
      printf "{\"account\":%d,\"balance\":%d,\"credit\":%d,\"state\":\"active\"}", rand() * 1e9, rand() * 1e6, rand() * 1e6
    print "" } }' >pairs
  # Twice: a table that meets nothing below is moved there as it is.
  kv-put --tsv --timeout 60s <pairs
  kv-put --tsv --timeout 60s <pairs
  kv-wait --idle --timeout 120s
  kv-status --json | jq -e '[.members[0].storage.levels[1:][].tables] | add > 5'
  kv-cluster stop 1

  local node=$KV_CLUSTER_DIR/member-1/data/node table lowest=
  # Of records, which begin with a 1; Merkle leaves lie before them.
  for table in $(kv-sst "$node" | awk -F '\t' '$8 ~ /^\\x01/ && $2 > 0 { print $1 }'); do
    if [[ $(kv-sst "$table" | awk -F '\t' '$2 == "version" { print $3 }') == 4 ]]; then
      lowest=$table
    fi
  done
  assert_file_exist "$lowest"
  # All but a last one that is short.
  kv-sst --blocks "$lowest" >blocks
  awk -F '\t' '$3 == "data" { ++all; by_zstd += $6 == "zstd" } END { exit !(by_zstd > 0.9 * all) }' blocks
  assert_exit 0 kv-fsck "$node"
  local code=0
  "$project/tests/cluster/read_format.py" "$node" >found 2>err || code=$?
  [[ $code == 77 ]] || assert_equal "$code $(wc -l <found)" "0 20000"

  # It may be changed at any restart.
  export KV_NODE_COMPRESSION=lz4
  kv-cluster start 1
  kv-scan --tsv | cmp - pairs
}

@test "a compression that there is not is refused, and those that there are are told" {
  touch kv.toml
  export KV_NODE_COMPRESSION=gzip
  assert_exit 2 timeout 20 kv-node --config kv.toml
  assert_message "KV_NODE_COMPRESSION: 'gzip': is none of lz4 zstd"
}
