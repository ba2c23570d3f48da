#!/usr/bin/env bats
# Files that people have go in and come out, and pipelines lose nothing silently.

load commands

readonly oui=/usr/share/ieee-data/oui.csv

# records_of FILE: its rows by Assignment, of which the last wins, as Python reads them. The
# apostrophe that keeps a cell from being a formula is left out.
records_of() {
  /usr/bin/python3 - "$1" <<'END'
import csv, json, sys
rows = csv.DictReader(open(sys.argv[1], newline="", encoding="utf-8"))
key = "Assignment" if "Assignment" in rows.fieldnames else "key"
last = {row.pop(key): {name: cell.lstrip("'") for name, cell in row.items()} for row in rows}
for each in sorted(last.items()):
    print(json.dumps(each, sort_keys=True))
END
}

export_oui() {
  kv-scan --csv --header --column Registry --column 'Organization Name' \
    --column 'Organization Address' "$@"
}

@test "the IEEE's registry comes out with the same records, also after a spreadsheet has saved it" {
  use_shared_cluster 1 --partitions 4
  records_of "$oui" >expected
  (($(wc -l <expected) > 30000))
  kv-put --csv --header --key-column Assignment <"$oui"
  export_oui >exported.csv
  records_of exported.csv | cmp expected -

  /usr/bin/python3 - "$oui" <<'END'
import csv, sys
rows = list(csv.reader(open(sys.argv[1], newline="", encoding="utf-8")))
for name, encoding, style in [("semicolons", "utf-8-sig", {"delimiter": ";"}),
                              ("unicode", "utf-16", {"delimiter": "\t"}),
                              ("quoted", "utf-8", {"quoting": csv.QUOTE_ALL, "lineterminator": "\n"})]:
    with open(name, "w", newline="", encoding=encoding) as file:
        csv.writer(file, **style).writerows(rows)
END
  local variant
  for variant in semicolons unicode quoted; do
    kv-keyspace create "$KV_KEYSPACE-$variant"
    kv-put --keyspace "$KV_KEYSPACE-$variant" --csv --header --key-column Assignment <"$variant"
    export_oui --keyspace "$KV_KEYSPACE-$variant" | cmp exported.csv -
  done
  kv-keyspace create "$KV_KEYSPACE-again"
  kv-put --keyspace "$KV_KEYSPACE-again" --csv --header <exported.csv
  kv-scan --keyspace "$KV_KEYSPACE-again" --jsonl | cmp <(kv-scan --jsonl) -
}

@test "of two rows with one key the last wins" {
  use_shared_cluster 1 --partitions 4
  seq 20000 | awk '{ printf "key-%d,%d\r\n", $1 % 5000, $1 }' >rows.csv
  kv-put --csv <rows.csv
  tail -n 5000 rows.csv | LC_ALL=C sort | cmp <(kv-scan --csv) -
}

# bats test_tags=floods
@test "a long file needs no more memory than a short one" {
  use_shared_cluster 1 --partitions 4
  local rows
  # A request in flight takes about 1.5 KiB, and the client's window depends on the machine's load. Only one write
  # of a key is in flight, so with 400 keys the window changes the peak by less than 1 MiB.
  for rows in 60000 600000; do
    seq "$rows" | awk '{ printf "key-%d,%d\r\n", $1 % 400, $1 }' >rows.csv
    /usr/bin/python3 -c 'import resource, subprocess
subprocess.run(["kv-put", "--csv"], check=True)
print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)' <rows.csv >"peak-$rows"
    echo "$rows rows peaked at $(<"peak-$rows") KiB"
    tail -n 400 rows.csv | LC_ALL=C sort | cmp <(kv-scan --csv) -
  done
  (($(<peak-600000) < $(<peak-60000) + 2048))
}

@test "a spreadsheet's file that is given as --tsv gets one message that names the cure" {
  use_shared_cluster 1 --partitions 4
  assert_exit 2 kv-put --tsv < <(printf 'id,name\r\nuser:1,"Smith, Alice"\r\nuser:2,Bob\r\n')
  assert_equal "$(grep -c -- --csv err)" 1
  assert_exit 0 kv-put --tsv < <(printf 'a\t"{""x"":1}"\r\nb\t"He said ""hi"""\r\n')
  assert_equal "$(grep -c 'warning.*--csv' err)" 1
  assert_equal "$(kv-get a)" '"{""x"":1}"'
  assert_exit 0 kv-put --tsv < <(printf 'dir\tC:\\new\\table\r\n')
  assert_equal "$(grep -c 'warning.*drive letter' err)" 1
  assert_exit 0 kv-put --tsv < <(printf 'M\xfcller\tK\xf6ln\r\nx\t\xe4\r\n')
  assert_equal "$(grep -c 'warning.*not UTF-8' err)" 1
  assert_exit 0 kv-put --tsv < <(printf 'x\tK\xf6ln\r\n')
  assert_equal "$(grep -c 'warning.*not UTF-8' err)" 1
  assert_exit 2 kv-put --csv < <(printf 'M\xfcller\tK\xf6ln\r\n')
  grep -q -- --encoding err
  kv-put --csv --encoding windows-1252 < <(printf 'M\xfcller\tK\xf6ln\r\n')
  assert_equal "$(kv-get Müller)" Köln
  printf '%s\n' '{"key":"DE","value":{"name":"Germany"}}' '{"key":7,"value":12.5}' | kv-put --jsonl
  assert_equal "$(kv-get DE) $(kv-get 7)" '{"name":"Germany"} 12.5'
}

expiry_of() {
  kv-scan --meta --jsonl --prefix "$@" | jq -r .expiry
}

@test "an expiry is kept, and --ttl alone renews a value" {
  use_shared_cluster 1 --partitions 4
  kv-put --ttl 1h30m lease mine
  kv-scan --jsonl --expiry >record
  kv-keyspace create "$KV_KEYSPACE-copy"
  kv-put --keyspace "$KV_KEYSPACE-copy" --jsonl <record
  assert_equal "$(expiry_of lease --keyspace "$KV_KEYSPACE-copy")" "$(expiry_of lease)"

  kv-update --ttl 3h lease
  assert_equal "$(kv-get lease)" mine
  [[ $(expiry_of lease) > $(expiry_of lease --keyspace "$KV_KEYSPACE-copy") ]]
  assert_exit 1 kv-update --ttl 3h absent
  assert_exit 2 kv-put --ttl 1h lease </dev/null
  assert_message kv-update
}

@test "a wrong key column, a column that no value has, and a resume file of other values are named" {
  use_shared_cluster 1 --partitions 4
  assert_exit 0 kv-put --csv --header --key-column 1 < <(printf 'kind,id,name\nuser,1,Al\nuser,2,Bo\nuser,3,Cy\n')
  assert_equal "$(grep -c 'warning.*--key-column' err)" 1
  assert_exit 0 kv-scan --csv --column name --column Name
  assert_message '--column Name: no value has such a member'
  kv-put --csv --resume position --keep-position <<<'a,1'
  assert_exit 2 kv-put --csv --resume position <<<'a,2'
  grep -q 'belongs to another input' err
}

@test "exported objects are stored under a named field, and those without a usable one are rejected" {
  use_shared_cluster 1 --partitions 4
  local first='{"n": {"id":2}, "id":12345678901234567890123,"key":"k","ttl":5}'
  printf '%s\r\n' "$first" '{"id":"\u00e4","n":"x"}' '{"n":1}' '{"id":null}' '{"id":{"a":1}}' '{"id":""}' \
    '{"id":1,"id":2}' '{"id":3' >objects
  assert_exit 2 kv-put --jsonl --key-column id --key-prefix b: --rejects bad <objects
  assert_equal "$(kv-scan --keys | paste -sd ' ')" 'b:12345678901234567890123 b:ä'
  assert_equal "$(kv-get b:12345678901234567890123)" "$first"
  assert_equal "$(jq .record bad | paste -sd ' ')" '3 4 5 6 7 8'
  assert_exit 0 kv-put --jsonl --key-column id --value-column n <<<$'{"id":1,"n":"a"}\n{"id":"1","n":"b"}'
  grep -q 'line 2: has the key of an earlier line' err
  assert_equal "$(kv-get 1)" b
  assert_exit 2 kv-put --jsonl <<<'{"id":1}'
  grep -q -- --key-column err
  assert_exit 2 kv-put --jsonl --key-prefix b: <<<'{"key":"a","value":"b"}'
}

@test "kv-update --print hands out each number once" {
  use_shared_cluster 1 --partitions 4
  kv-keyspace create "$KV_KEYSPACE-numbers" --kind cp
  KV_KEYSPACE+=-numbers
  kv-put next 0
  seq 20 | xargs -P 5 -I{} kv-update --print --with 'expr "$(cat)" + 1' next >numbers
  sort -n numbers | diff - <(seq 20)
}

@test "messages: many refused values are counted, deletes are called so, and an unused key is named" {
  start_cluster 1 --partitions 4 --encrypted
  seq -f 'key-%g'$'\t''a\0b' 100 | kv-put --tsv
  assert_exit 2 kv-scan -0
  assert_equal "$(wc -l <err)" 11
  grep -q '90 more keys' err
  assert_exit 0 kv-del --prefix key- --yes
  grep -q 'deleted 100' err
  kv-access add reader >reader.toml
  KV_CONFIG=reader.toml assert_exit 0 kv-put key value
  assert_message 'KV_KEY_FILE is set'
}

# follow_advice FILE: loads a file that kv-put refuses, with the jq filter that the refusal names.
follow_advice() {
  assert_exit 2 kv-put --jsonl <"$1"
  assert_message base64
  local filter
  filter=$(sed -n "s/.*jq -c '\(.*\)'$/\1/p" err)
  grep -qF -- "$filter" "$BATS_TEST_DIRNAME/../../man/kv-put.1.scd"
  kv-del app/port app/empty
  jq -c "$filter" "$1" | kv-put --jsonl
  assert_equal "$(kv-scan)" $'app/empty\t\napp/port\t8080'
}

@test "the exports of Consul and etcd are refused with a recipe that decodes them" {
  use_shared_cluster 1 --partitions 4
  echo '[{"key":"app/port","flags":0,"value":"ODA4MA=="},{"key":"app/empty","flags":0,"value":""}]' >consul
  echo '[{"LockIndex":0,"Key":"app/port","Flags":0,"Value":"ODA4MA=="},{"Key":"app/empty","Flags":0,"Value":null}]' >api
  echo '{"header":{"revision":3},"kvs":[{"key":"YXBwL2VtcHR5","create_revision":3,"mod_revision":3,"version":1},
    {"key":"YXBwL3BvcnQ=","create_revision":2,"mod_revision":2,"version":1,"value":"ODA4MA=="}],"count":2}' | jq -c . >etcd
  local file
  for file in consul api etcd; do
    follow_advice "$file"
    jq --tab . "$file" >indented
    follow_advice indented
    jq -Sc . "$file" >sorted
    follow_advice sorted
  done
  jq -c '.[]' consul >lines
  assert_exit 0 kv-put --jsonl <lines
  grep 'warning: .*stored undecoded' err
}

@test "--tsv reads the escapes of PostgreSQL, and a zero after a backslash stays NUL" {
  use_shared_cluster 1 --partitions 4
  printf '%s\t%s\n' key '\b\f\v\012' | kv-put --tsv
  kv-get key | cmp - <(printf '\b\f\v\0%s' 12)
  printf '%s\t%s\n' path 'src\vendor' | kv-put --tsv 2>err
  grep 'warning: .*control character' err
}
