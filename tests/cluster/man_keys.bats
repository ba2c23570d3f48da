#!/usr/bin/env bats
# The manual's examples for keys, dumps and backups, in each kind of keyspace: over TCP with a client's key, and
# with more members than replicas. man_examples.bash runs them.

load man_examples

use_cluster() {
  use_shared_cluster 4 --partitions 8 --encrypted
  become_client admin
}

drop_keyspace() {
  kv-keyspace drop --yes "$@" >/dev/null 2>&1 || (($? == 1))
}

# use_kind KIND [KEYSPACE…]: changes to a new directory, and creates empty keyspaces of that kind. The first, by
# default `example`, becomes KV_KEYSPACE.
use_kind() {
  echo "in a $1 keyspace:"
  mkdir "$BATS_TEST_TMPDIR/$1"
  cd "$BATS_TEST_TMPDIR/$1" || return 1
  export KV_KEYSPACE=${2-example}
  local name
  for name in "$KV_KEYSPACE" "${@:3}"; do
    drop_keyspace "$name"
    create_keyspace "$name" "$1"
  done
}

has_siblings() {
  [[ $kind == sloppy || $kind == strict ]]
}

# store KEY VALUE…
store() {
  printf '%s\t%s\n' "$@" | kv-put --tsv --quiet
}

# assert_keys KEY=VALUE…: the keyspace has exactly these, once for each sibling. Line ends in values are ignored.
assert_keys() {
  kv-scan --jsonl --siblings >scanned
  assert_equal "$(jq -r '.key + "=" + (.value | split("\n") | join(""))' scanned | LC_ALL=C sort)" "$(printf '%s\n' "$@")"
}

# meanwhile COMMAND: the example's next jq runs it first, as a concurrent client would.
meanwhile() {
  mock jq "rm \"\$0\" && $1 </dev/null && exec $(type -P jq) \"\$@\""
}

@test "each example in the manual has a test, or a reason why it has none" {
  local name missing=()
  cat "$BATS_TEST_DIRNAME"/man_{keys.bats,admin.bats,examples_not_run.txt} | grep -v '^ *#' |
    grep -oP '\bkv[a-z.-]*:[0-9a-f]{6}\b(?!/)' | sort -u >tested
  for name in "$examples"/*; do
    grep -qxF "${name##*/}" tested || missing+=("no test has ${name##*/}:" "$(<"$name/text")")
  done
  for name in $(<tested); do
    [[ -d $examples/$name ]] || missing+=("the manual no longer has $name")
  done
  ((${#missing[@]} == 0)) || fail "$(printf '%s\n' "${missing[@]}")"
}

@test "kv-put, kv-get, kv-del and kv: single keys" {
  use_cluster
  for kind in "${kinds[@]}"; do
    use_kind "$kind"
    head -c 5000 /dev/urandom >photo.jpg
    type_example kv-put:108db9
    kv-get photo:7 | cmp - photo.jpg
    type_example kv-get:131f61
    kv-del photo:7
    store log:2024-12 a log:2025-01 b log:2025-12 c log:2026-01 d
    type_example kv-del:126ebe
    assert_keys log:2024-12=a log:2026-01=d
  done
  mock man 'echo "$@"'
  open_example kv:d1e77a
  type_next
  type_next
  assert_equal "$(<out)" hello
  type_next
  grep kv-scan out
}

@test "kv-get: a change keeps a concurrent write, and files are extracted" {
  use_cluster
  for kind in "${kinds[@]}"; do
    use_kind "$kind"
    kv-put cart:7 '["bread"]'
    type_example kv-get:ce97d2
    assert_equal "$(kv-get cart:7 | jq -c .)" '["bread","milk"]'
    meanwhile "kv-put cart:7 '[\"eggs\"]'"
    open_example kv-get:ce97d2
    if [[ $kind == cp ]]; then type_next 5; else type_next; fi
    if [[ $kind == lww ]]; then
      page_says 'This does not apply to an lww keyspace, where the later put always wins'
      assert_equal "$(kv-get cart:7 | jq -c .)" '["bread","milk","milk"]'
    else
      kv-get --siblings cart:7 | grep -F eggs
    fi

    mkdir -p site/{empty,'a b'}
    echo text >site/index.html
    head -c 5000 /dev/urandom | tr -d '\0' >site/'a b'/$'line\nend'
    kv-put --files site
    type_example kv-get:9e6a33
    diff -r site back/site
    assert_equal "$(ls back)" site
  done
}

@test "kv-put: loads and imports" {
  use_cluster
  # These print what Consul and etcd do for two keys, one of which is empty.
  mock consul "echo '[{\"key\":\"export/a\",\"flags\":0,\"value\":\"ODA=\"},{\"key\":\"export/b\",\"flags\":0,\"value\":\"\"}]'"
  mock curl "echo '[{\"Key\":\"api/a\",\"Flags\":0,\"Value\":\"ODA=\"},{\"Key\":\"api/b\",\"Flags\":0,\"Value\":null}]'"
  mock etcdctl "echo '{\"kvs\":[{\"key\":\"ZXRjZC9h\",\"version\":1,\"value\":\"ODA=\"},{\"key\":\"ZXRjZC9i\",\"version\":1}]}'"
  for kind in "${kinds[@]}"; do
    use_kind "$kind"
    printf 'a\t1\nb\t2\n' >pairs.tsv
    open_example kv-put:2bc828
    kv-keyspace drop example --yes
    type_next 2
    create_keyspace example "$kind"
    type_next
    assert_file_empty bad
    printf 'name,id,city\nAda,1,"London, UK"\n' >users.csv
    type_example kv-put:84cfa2
    type_example kv-put:4e007c
    assert_keys a=1 api/a=80 api/b= b=2 etcd/a=80 etcd/b= export/a=80 export/b= 'user:1={"name":"Ada","city":"London, UK"}'
  done
}

@test "kv-scan: a listing, an export, a copy, and a delete by size and age" {
  use_cluster
  for kind in "${kinds[@]}"; do
    use_kind "$kind" example copy
    store admin:1 root user:1 Ada user:2 Grace user:3 Linus
    type_example kv-scan:96b31b
    kv-del user:3
    store user:1 '{"name":"Ada","city":"London, UK","age":36}' user:2 '{"name":"Grace"}'
    type_example kv-scan:860320
    assert_equal "$(tr -d '\r' <users.csv)" $'key,name,city\nuser:1,Ada,"London, UK"\nuser:2,Grace,'

    kv-put --ttl 1h brief $'\xff'
    type_example kv-scan:7e8498
    assert_equal "$(kv-scan --keyspace copy --jsonl)" "$(kv-scan --jsonl)"
    kv-get --keyspace copy --meta brief | jq -e .expiry

    head -c 1000001 /dev/zero >large
    kv-put $'old\tlarge' <large
    kv-put recent <large
    type_example kv-scan:aa6415 2026-10 "$(kv-scan --meta --prefix recent | cut -f 4)"
    assert_equal "$(kv-scan --keys | xargs)" 'admin:1 brief recent user:1 user:2'
  done
}

@test "kv-scan: a prefix is renamed, and a concurrent write stays" {
  use_cluster
  for kind in "${kinds[@]}"; do
    use_kind "$kind"
    store new:a replaced old:a 1 old:b 2 other 3
    local moved=(new:a=1) kept=()
    if has_siblings; then
      kv-put --sibling old:a sibling
      moved+=(new:a=sibling)
    fi
    meanwhile 'kv-put old:b later'
    open_example kv-scan:4a04be
    type_next
    case $kind in
      cp) type_next 5 ;;
      lww)
        page_says 'kv-del exits 2 there and deletes nothing'
        type_next 2
        kept=(old:a=1)
        ;;
      *) type_next ;;
    esac
    hash -r # The mock of jq has removed itself.
    assert_keys "${moved[@]}" new:b=2 "${kept[@]}" old:b=later other=3
  done
}

@test "kv-scan: the renaming takes a prefix literally, and stops at a key that it cannot rename" {
  use_cluster
  use_kind sloppy
  store 'a+(1' 1
  type_example kv-scan:4a04be from=old: "from='a+('"
  assert_keys new:1=1
  store $'old:a\xff' 1 old:b 2
  kv-scan --jsonl >before
  open_example kv-scan:4a04be
  type_next
  type_next 5
  kv-scan --jsonl | diff - before
}

@test "kv-records: a prefix is loaded into another keyspace" {
  use_cluster
  for kind in "${kinds[@]}"; do
    use_kind "$kind" example archive
    store admin:1 root user:1 Ada user:2 Grace
    type_example kv-records:41a761
    KV_KEYSPACE=archive assert_keys user:1=Ada user:2=Grace
    assert_file_empty bad
  done
}

@test "kv-merge: siblings are merged, and a single value stays" {
  use_cluster
  for kind in "${kinds[@]}"; do
    use_kind "$kind"
    store cart:7 '["milk","eggs"]' photo:7 'small'
    local cart='["milk","eggs"]'
    printf small >largest
    if has_siblings; then
      cart='["bread","eggs","milk"]'
      printf 'the\0largest' >largest
      kv-put --sibling cart:7 '["bread","eggs"]'
      kv-put --sibling photo:7 <largest
    fi
    type_example kv-merge:10bf2c
    assert_equal "$(kv-get cart:7 | jq -c .)" "$cart"
    type_example kv-merge:f44208
    kv-get photo:7 | cmp - largest
  done
}

@test "kv-update: counters and a filter" {
  use_cluster
  for kind in "${kinds[@]}"; do
    use_kind "$kind"
    store account:7 '{"balance":20}' tickets 9007199254740992
    if [[ $kind == cp ]]; then
      type_example kv-update:6e17e4
      type_example kv-update:1894a6
      assert_equal "$ticket" 9007199254740993
      assert_keys 'account:7={"balance":15}' hits=1 "tickets=$ticket"
    else
      open_example kv-update:6e17e4
      refuse_next 'in a cp keyspace' 'kind cp'
      refuse_next 'in a cp keyspace' 'kind cp'
      open_example kv-update:1894a6
      refuse_next 'in a cp keyspace' 'kind cp'
    fi
  done
}

@test "kv-txn: transfers, and a unique index" {
  use_cluster
  local name
  for kind in "${kinds[@]}"; do
    use_kind "$kind"
    store ann 100 bob 100
    for name in kv-txn:c6ca57 kv-txn:2685b9 kv-txn:73abd6; do
      open_example "$name"
      if [[ $kind == cp ]]; then type_next; else refuse_next 'of a cp keyspace' 'cp'; fi
    done
  done
  # The receipt and the index make the second runs change nothing.
  type_example kv-txn:2685b9
  kv-del user/7
  open_example kv-txn:73abd6
  type_next 5
  assert_keys ann=90 bob=110 mail/ann@example.org=7 paid4711=5
  kv-del mail/ann@example.org
  type_example kv-txn:73abd6
  assert_equal "$(kv-get user/7)" '{"mail":"ann@example.org"}'
}

@test "kv-consistency: each job of the queue runs once" {
  use_cluster
  for kind in "${kinds[@]}"; do
    use_kind "$kind"
    store job:1 a job:2 b job:3 c taken:job:2 another
    write_program run 'echo "$1" >>ran'
    open_example kv-consistency:0d425b
    if [[ $kind == cp ]]; then
      type_next
      assert_equal "$(xargs <ran)" 'job:1 job:3'
      assert_keys job:2=b "taken:job:1=$HOSTNAME" taken:job:2=another "taken:job:3=$HOSTNAME"
    else
      # The loop skips each job whose claim fails, so its own exit code is 0.
      refuse_next 'In a cp keyspace' 'kind cp' 0
      assert_file_not_exist ran
    fi
  done
}

open_nightly_job() {
  open_example kv-lock:9d96c4 '0 2 * * * ' '' /etc/report/kv.toml "$KV_CONFIG"
}

@test "kv-lock: a deployment, a nightly job, and the fence" {
  use_cluster
  mock make-report 'echo report >>ran'
  for kind in sloppy strict lww; do
    use_kind "$kind" locks
    write_program publish 'echo "$@" >>ran'
    open_example kv-lock:8b484f
    refuse_next 'in a cp keyspace' 'kind cp' 125
    open_nightly_job
    refuse_next 'in a cp keyspace' 'kind cp' 125
    assert_file_not_exist ran
  done
  drop_keyspace locks
  write_program deploy 'kv-get deploy >/dev/null && echo "$@" >>ran'
  type_example kv-lock:68dd8a
  assert_exit 1 kv-get deploy
  for _ in first second; do
    open_nightly_job
    type_next
  done
  type_example kv-lock:8b484f
  assert_equal "$(<ran)" $'production\nreport\n'"--fence $(kv-get index:fence)"
}

last_line_is() {
  [[ $(tail -n 1 "$1" 2>/dev/null) == "$2" ]]
}

@test "kv-watch: changes, a reload, and a mirror" {
  use_cluster
  mock systemctl 'echo "$* $(<fetched)" >>reloads'
  for kind in "${kinds[@]}"; do
    use_kind "$kind"
    store config/port 80 nginx.conf one
    open_example kv-watch:f0c38b
    start_next
    await 60 grep -q synced running.out
    kv-del config/port
    await 60 grep -q delete running.out
    interrupt
    # The page allows a watch to repeat a line.
    assert_as_shown <(awk '!seen[$0]++' running.out)

    write_program fetch-config 'kv-get nginx.conf >fetched'
    open_example kv-watch:7ec74e
    start_next
    await 60 last_line_is reloads 'reload nginx one'
    kv-put nginx.conf two
    await 60 last_line_is reloads 'reload nginx two'
    interrupt

    kv-put config/a 1
    open_example kv-watch:0c9fa9
    start_next
    await 60 last_line_is running.out '{"config/a":"1"}'
    kv-put config/b 2
    kv-del config/a
    await 60 last_line_is running.out '{"config/b":"2"}'
    interrupt
  done
}

@test "kv-http: a claim, and a copy" {
  use_cluster
  for kind in "${kinds[@]}"; do
    use_kind "$kind" accounts example
    start_clients_http
    open_example kv-http:9943e5 localhost:7080 "127.0.0.1:$port"
    type_next
    if [[ $kind == cp ]]; then
      open_example kv-http:9943e5 localhost:7080 "127.0.0.1:$port" alice bob
      type_next
      assert_keys ticket:17=alice
    else
      page_says 'These need a cp keyspace, and get 400 in others'
      grep 'kind cp' out
      assert_keys
    fi
    kv-put --keyspace example --ttl 1h greeting hello
    kv-put --keyspace example other value
    kv-del ticket:17
    type_example kv-http:5f44bd localhost:7080 "127.0.0.1:$port" /default/ /example/
    assert_keys greeting=hello
    assert_equal "$(kv-scan --meta | cut -f 3)" "$(kv-scan --keyspace example --prefix greet --meta | cut -f 3)"
    assert_file_empty rejects.jsonl
  done
}

@test "kv-dump and kv-restore: a dump is saved, compared, restored, and copied to another cluster" {
  use_shared_cluster 1 --partitions 4 --encrypted
  (umask 077 && kv-access add other --role admin >other.toml)
  KV_CLUSTER_DIR=$(new_cluster_directory)
  export KV_CLUSTER_DIR
  use_cluster
  for kind in "${kinds[@]}"; do
    use_kind "$kind" shop
    store a 1 b 2
    type_example kv-dump:e29095
    type_example kv-dump:700731
    kv-del a
    store b changed c 3
    open_example kv-dump:700731
    type_next 1
    type_example kv-restore:d029cb
    assert_keys a=1 b=changed c=3

    cp -p ../other.toml .
    drop_keyspace shop --config other.toml
    create_keyspace shop "$kind" --config other.toml
    type_example kv-dump:dc8f0d
    KV_CONFIG=other.toml assert_keys a=1 b=changed c=3
  done
}

is_past() {
  ((EPOCHSECONDS >= $1))
}

@test "kv-backup and kv-restore: backups are verified, and a prefix is put back to yesterday" {
  use_cluster
  local midnight
  for kind in "${kinds[@]}"; do
    use_kind "$kind" shop
    store cart:1 a cart:2 b user:1 c
    kv-backup --keyspace shop backups
    midnight=$((EPOCHSECONDS + 1))
    kv-del cart:1
    store cart:2 changed cart:3 added user:1 changed
    await 10 is_past "$midnight"
    kv-backup --keyspace shop backups
    # In this time zone, the day has begun between the two backups.
    TZ=$(date -u -d "@$midnight" +TEST+%T) type_example kv-restore:f0467d /var/backups/kv backups
    assert_keys cart:1=a cart:2=b user:1=changed

    type_example kv-backup:efb9f6 /var/backups/kv backups
    truncate -s -1 backups/000001-*/shop.dump
    open_example kv-backup:efb9f6 /var/backups/kv backups
    type_next 123
  done
}

@test "kv-explain: a key's replicas" {
  use_cluster
  for kind in "${kinds[@]}"; do
    use_kind "$kind"
    kv-put cart:7 bread
    open_example kv-explain:3a9c65
    type_next
    assert_equal "$(grep -c 'slot-[012]' out)" 3
    await 60 eval 'kv-explain --json cart:7 | jq -e ".slots_differ | not"'
    type_next
    assert_equal "$(<out)" false
  done
}
