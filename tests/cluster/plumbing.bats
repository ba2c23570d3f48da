#!/usr/bin/env bats
# What goes in comes out, byte for byte, by every way in and every way out, through real processes.

load commands

# The daemons must keep their files private although the umask does not.
umask 022

# every_byte FIRST LAST: the bytes from FIRST to LAST.
every_byte() {
  python3 -c 'import sys; sys.stdout.buffer.write(bytes(range(int(sys.argv[1]), int(sys.argv[2]) + 1)))' "$@"
}

# key_is VALUE KEY: whether a get of KEY prints VALUE.
key_is() {
  [[ $(kv-get "$2" 2>/dev/null) == "$1" ]]
}

# Makes siblings `mine` and `yours` under the key $1, by two writers that have seen the same.
make_siblings() {
  kv-put "$1" base
  kv-get --context-to context "$1" >/dev/null
  kv-put --context context "$1" mine
  kv-put --context context "$1" yours
}

@test "one value: from stdin, the argument and --file, byte for byte" {
  use_shared_cluster
  head -c 100000 /dev/urandom >f
  kv-put blob <f
  kv-get blob | cmp - f
  kv-put blob-2 - <f
  kv-get blob-2 | cmp - f
  kv-put --file f blob-3
  kv-get blob-3 | cmp - f
  # A file may be a pipe.
  kv-put --file <(cat f) blob-4
  kv-get blob-4 | cmp - f
  every_byte 0 255 >bytes
  kv-put bytes <bytes
  assert_exit 0 kv-get bytes
  cmp out bytes
  assert_equal "$(wc -c <err)" 0
  kv-put argument $'a\nb\t\x01\xff'
  kv-get argument | cmp - <(printf 'a\nb\t\x01\xff')
  # A value that looks like an option, and a key that does.
  kv-put -- --file -v
  kv-get -- --file | cmp - <(printf -- -v)
  head -c 1048576 /dev/urandom >largest
  kv-put largest <largest
  kv-get largest | cmp - largest
}

# traced COMMAND…: what it prints on stderr, with # for each time.
traced() {
  "$@" --trace 2>&1 >/dev/null | sed -E 's/[0-9]+ us/#/g'
}

@test "--trace tells what each replica did" {
  use_shared_cluster
  traced kv-put k v >put
  [[ $(head -n 1 put) == 'trace of k: #, of which # at ipc://'* ]]
  (($(grep -c '^trace of k: member [0-9]: mint, from # to #$' put) >= 1))
  (($(grep -c '^trace of k: member [0-9]: merge, ' put) >= 2))
  traced kv-get k >got
  (($(grep -c '^trace of k: member [0-9]: read' got) >= 2))
  traced kv-scan --keys >scanned
  (($(grep -c '^trace of a scan: member [0-9]: scan, from # to #$' scanned) >= 2))
  traced kv-del k >deleted
  (($(grep -c '^trace of k: member [0-9]: mint, from # to #$' deleted) >= 1))
  kv-keyspace create --kind cp "$KV_KEYSPACE-registers" >/dev/null
  traced kv-put --keyspace "$KV_KEYSPACE-registers" k v >changed
  (($(grep -c '^trace of k: member [0-9]: accept, ' changed) >= 2))
  traced kv-get --keyspace "$KV_KEYSPACE-registers" k >agreed
  (($(grep -c '^trace of k: member [0-9]: read' agreed) >= 2))
}

@test "empty values are values" {
  use_shared_cluster
  kv-put by-argument ''
  kv-put by-stdin --allow-empty </dev/null
  : >nothing
  kv-put --file nothing by-file
  printf 'nul\0\0' | kv-put -0
  printf 'tsv\t\n' | kv-put --tsv
  printf '{"key":"json","value":""}\n{"key":"json-b64","value_b64":""}\n' | kv-put --jsonl
  for key in by-argument by-stdin by-file nul tsv json json-b64; do
    assert_exit 0 kv-get "$key"
    assert_equal "$(wc -c <out)" 0
  done
  kv-scan -0 --prefix by-file | cmp - <(printf 'by-file\0\0')
}

@test "--value: exactly that text, and stdin stays the loop's" {
  use_shared_cluster 1 --partitions 8
  local text
  for text in '' - --file -v $'a\nb ' "'"; do
    assert_exit 0 kv-put --value "$text" k <<<'not this'
    kv-get k | cmp - <(printf %s "$text")
    assert_exit 0 kv-put k "--value=$text" <<<'not this'
    kv-get k | cmp - <(printf %s "$text")
  done
  kv-del k
  printf '%s\n' a b c >keys
  while read -r k; do kv-put --value "" "seen:$k"; done <keys
  kv-scan --tsv | cmp - <(printf 'seen:%s\t\n' a b c)
  # Without a value, a put would take what the loop is to read.
  while read -r k; do assert_exit 2 kv-put "rest:$k"; done <keys
  assert_message 'stdin is partly read'
  { read -r k && kv-put "rest:$k" -; } <keys
  assert_equal "$(kv-scan --prefix rest: --tsv)" $'rest:a\tb\\nc\\n'
  assert_exit 0 kv-put whole <keys
  assert_equal "$(<err)" ''
  assert_exit 2 kv-put --value a k b
  assert_exit 2 kv-put --value a --file keys k
  assert_exit 2 kv-put --value a --tsv <keys
}

@test "-0: every byte but NUL in keys and values, and what is printed is read again" {
  use_shared_cluster
  python3 - >pairs <<'PYTHON'
import sys
out = sys.stdout.buffer
for byte in range(1, 256):
    out.write(bytes([byte]) + b"\0" + bytes([byte, 10, byte]) + b"\0")
out.write(bytes(range(1, 256)) + b"\0" + bytes(range(255, 0, -1)) + b"\0")
PYTHON
  kv-put -0 <pairs 2>err
  grep -qE '^kv-put: read 256, stored 256, rejected 0 in [0-9.]+ s \([0-9]+/s\)$' err
  kv-scan -0 >scanned
  # Sorted by the bytes of their keys, nothing lost or changed.
  python3 - <<'PYTHON'
def pairs(name):
    fields = open(name, "rb").read().split(b"\0")
    assert fields.pop() == b""
    return list(zip(fields[::2], fields[1::2]))
scanned = pairs("scanned")
assert scanned == sorted(pairs("pairs")), scanned
PYTHON
  kv-keyspace create "$KV_KEYSPACE-copy" >/dev/null
  kv-put -0 --keyspace "$KV_KEYSPACE-copy" <scanned 2>err
  kv-scan -0 --keyspace "$KV_KEYSPACE-copy" | cmp - scanned
  # And keys to kv-get and kv-del.
  kv-scan -0 --keys | kv-get -0 - | cmp - scanned
  kv-scan -0 --keys | kv-del --keys -0 2>err
  assert_equal "$(kv-scan -0 | wc -c)" 0
  assert_equal "$(kv-scan -0 --keyspace "$KV_KEYSPACE-copy" | wc -c)" "$(wc -c <scanned)"
}

@test "--tsv: its escapes, both ways" {
  use_shared_cluster
  printf 'tab\\tkey\tline\\n\\r\\\\ end\\0.\nplain\tvalue\n' >lines
  kv-put --tsv <lines 2>err
  kv-get $'tab\tkey' | cmp - <(printf 'line\n\r\\ end\0.')
  assert_exit 2 kv-scan -0 --prefix tab
  grep -q -- '--jsonl' err
  every_byte 0 255 >bytes
  kv-put bytes <bytes
  kv-scan --tsv >scanned
  kv-scan | cmp - scanned
  kv-keyspace create "$KV_KEYSPACE-copy" >/dev/null
  kv-put --tsv --keyspace "$KV_KEYSPACE-copy" <scanned 2>err
  kv-scan --tsv --keyspace "$KV_KEYSPACE-copy" | cmp - scanned
  kv-get --keyspace "$KV_KEYSPACE-copy" bytes | cmp - bytes
  assert_equal "$(wc -l <scanned)" 3
  kv-get --tsv plain | cmp - <(printf 'plain\tvalue\n')
}

@test "--jsonl: text, key_b64 and value_b64, both ways" {
  use_shared_cluster
  {
    printf '{"key":"gr\\u00fc\\u00dfe","value":"\\ud83d\\ude00\\n\\u0000"}\n'
    printf ' {"value_b64":"AP8K","other":[{"key":1}],"key_b64":"/wA="}\r\n\n'
    printf '{"key":"plain","value":"text"}' # No newline at the end.
  } >lines
  kv-put --jsonl <lines 2>err
  grep -q 'read 3, stored 3, rejected 0' err
  kv-get grüße | cmp - <(printf '\xf0\x9f\x98\x80\n\0')
  every_byte 0 255 >bytes
  kv-put bytes <bytes
  kv-scan --jsonl >scanned
  jq -e -s 'length == 4 and all(has("key") or has("key_b64"))' scanned >/dev/null
  kv-keyspace create "$KV_KEYSPACE-copy" >/dev/null
  kv-put --jsonl --keyspace "$KV_KEYSPACE-copy" <scanned 2>err
  kv-scan --jsonl --keyspace "$KV_KEYSPACE-copy" | cmp - scanned
  kv-get --keyspace "$KV_KEYSPACE-copy" bytes | cmp - bytes
  printf '{"key_b64":"/wA="}\n{"key":"plain"}\n' | kv-get --jsonl - >out
  assert_equal "$(jq -r '.value_b64 // .value' out | paste -sd ' ')" 'AP8K text'
}

@test "kv-scan: prefix, from, to, limit, reverse, keys; across pages" {
  use_shared_cluster
  seq -f 'k%05.0f' 1 2500 >keys
  awk '{ print $1 "\tvalue of " $1 }' keys | kv-put --tsv 2>err
  kv-put other x
  kv-scan --keys --prefix k | cmp - keys
  kv-scan --keys --prefix k --reverse | cmp - <(tac keys)
  kv-scan --keys | cmp - <(cat keys; echo other)
  kv-scan --keys --from k00010 --to k00013 | cmp - <(printf 'k0001%s\n' 0 1 2)
  kv-scan --keys --from k00010 --to k00013 --reverse | cmp - <(printf 'k0001%s\n' 2 1 0)
  kv-scan --keys --prefix k0001 --from k00018 | cmp - <(printf 'k0001%s\n' 8 9)
  kv-scan --keys --prefix k --limit 1777 | cmp - <(head -n 1777 keys)
  kv-scan --keys --prefix k --limit 1777 --reverse | cmp - <(tac keys | head -n 1777)
  kv-scan --keys --limit 0 | cmp - /dev/null
  kv-scan --keys --from x --to a | cmp - /dev/null
  kv-scan --keys --to '' | cmp - /dev/null
  kv-scan --tsv --prefix k02 --limit 1 | cmp - <(printf 'k02000\tvalue of k02000\n')
  kv-scan --keys -0 --prefix other | cmp - <(printf 'other\0')
  kv-scan --keys --jsonl --prefix other | cmp - <(printf '{"key":"other"}\n')
  # The last prefix of all: there is no key after it to end at.
  kv-put $'\xff\xff' last
  kv-put $'\xff' first
  kv-scan --tsv --prefix $'\xff' | cmp - <(printf '\xff\tfirst\n\xff\xff\tlast\n')
}

@test "two writers with one context: siblings, exit 5, and a put that resolves them" {
  use_shared_cluster
  make_siblings cart
  assert_exit 5 kv-get cart
  assert_message '2 siblings'
  assert_equal "$(wc -c <out)" 0
  assert_exit 5 kv-scan
  assert_exit 5 kv-get --tsv cart
  assert_exit 0 kv-get --siblings cart
  assert_equal "$(jq -r .value out | sort | paste -sd ' ')" 'mine yours'
  assert_equal "$(jq -r .dot out | sort -u | wc -l)" 2
  assert_equal "$(jq -r .context out | sort -u | wc -l)" 1
  assert_equal "$(jq -r .key out | sort -u)" cart
  kv-scan --jsonl --siblings | cmp - out
  # A put over what nobody was shown would lose it: no context is saved, nor stays an older one.
  kv-get --siblings --context-to joined cart >out
  assert_exit 5 kv-get --context-to joined cart
  assert_exit 2 kv-put --context joined cart ours
  assert_message 'joined: is empty'
  kv-get --siblings --context-to joined cart >out
  kv-put --context <(cat joined) cart ours
  assert_exit 0 kv-get cart
  assert_equal "$(<out)" ours
}

@test "a pipeline that renames a prefix fails if it would leave out a key with siblings" {
  use_shared_cluster
  printf 'old:a\t1\nold:c\t3\n' | kv-put --tsv 2>err
  make_siblings old:b
  # Each form lists the same keys, and what moves records notices the one without a value.
  kv-scan --tsv 2>err | sed 's/^old:/new:/' >lines || true
  assert_equal "$(cut -f 1 lines | paste -sd ' ')" 'new:a new:b new:c'
  assert_exit 2 kv-put --tsv <lines
  grep -q 'line 2: the value is marked as missing' err
  awk -F '\t' '{ print "new:" $1 "\t" $2 }' lines >projected
  assert_exit 2 kv-put --tsv <projected
  kv-scan --jsonl 2>err | jq -c '{key: ("new:" + .key), value}' >lines || true
  assert_equal "$(wc -l <lines)" "$(kv-scan --keys | wc -l)"
  assert_exit 2 kv-put --jsonl <lines
  assert_exit 5 kv-scan -0 --prefix old:
  assert_equal "$(tr '\0' ' ' <out)" 'old:a 1 old:c 3  '
  sed -z 's/^old:/new:/' out >pairs
  assert_exit 2 kv-put -0 <pairs
  grep -q 'the input is incomplete' err
  kv-scan --keys --prefix old: -0 | kv-get -0 - 2>err >pairs || true
  assert_exit 2 kv-put -0 <pairs
}

@test "a scan put back where it came from keeps siblings, in every format" {
  use_shared_cluster
  make_siblings cart
  kv-put other value
  local format
  for format in -0 --tsv --jsonl; do
    assert_exit 5 kv-scan "$format"
    grep -q '^kv-scan: cart: conflict: 2 siblings' err
    cp out records
    assert_exit 2 kv-put "$format" <records
    assert_equal "$(kv-get --siblings cart | jq -r .value | sort | paste -sd ' ')" 'mine yours'
  done
  assert_exit 5 kv-scan -0
  assert_message 'use --jsonl --siblings'
  assert_exit 0 kv-scan --jsonl --siblings
  cp out records
  assert_exit 0 kv-put --jsonl <records
  assert_equal "$(kv-get --siblings cart | jq -r .value | sort | paste -sd ' ')" 'mine yours'
}

# saves_nothing CODE COMMAND…: it fails so, and leaves no older context in `ctx`.
saves_nothing() {
  echo kv1:older >ctx
  assert_exit "$@"
  assert_equal "$(<ctx)" ''
}

@test "--context-to: no older context stays where a get has failed; a failed put leaves it" {
  use_shared_cluster
  kv-put k v
  for each in 'kv-get k' 'kv-get --jsonl k'; do
    # shellcheck disable=SC2086 # Words.
    saves_nothing 3 $each --context-to ctx --timeout 300ms --endpoint "ipc://$PWD/none"
    # shellcheck disable=SC2086 # Words.
    saves_nothing 2 $each --context-to ctx --keyspace nowhere
    [[ ! -e /dev/full ]] || saves_nothing 8 eval "$each --context-to ctx >/dev/full"
  done
  kv-get --context-to ctx k >out
  assert_exit 3 kv-put --context ctx --context-to ctx --timeout 300ms --endpoint "ipc://$PWD/none" k w
  assert_exit 0 kv-put --context ctx --context-to ctx k w
  assert_exit 0 kv-put --context ctx --context-to ctx k x
  assert_equal "$(kv-get k)" x
}

@test "--context-to: a pipe, and what cannot be written" {
  use_shared_cluster 1 --partitions 8
  kv-put k v
  kv-get --context-to >(cat >piped) k >out
  await 30 test -s piped
  kv-put --context piped --context-to >(cat >after) k w
  await 30 test -s after
  kv-put --context after k x
  # Before anything is stored.
  assert_exit 8 kv-put --context-to /no/where k lost
  assert_exit 8 kv-put --jsonl --rejects /no/where <<<'{"key":"k","value":"lost"}'
  assert_exit 8 kv-put --jsonl --resume /no/where <<<'{"key":"k","value":"lost"}'
  assert_equal "$(kv-get k)" x
}

@test "siblings resolved by a stream, with the context in each record" {
  use_shared_cluster
  make_siblings a
  make_siblings b
  printf '%s\n' a b | while read -r key; do
    kv-get --siblings "$key" | jq -c -s '{key: .[0].key, context: .[0].context,
      value: (map(.value) | sort | join("+"))}'
  done >resolved
  kv-put --jsonl <resolved 2>err
  assert_equal "$(kv-get a)" mine+yours
  assert_equal "$(kv-get b)" mine+yours
}

@test "kv-del: one, many, and what is not there" {
  use_shared_cluster
  printf '%s\tv\n' a b c d | kv-put --tsv 2>err
  assert_exit 0 kv-del a
  assert_exit 0 kv-del a nothing b
  assert_equal "$(kv-scan --keys | paste -sd ' ')" 'c d'
  printf 'c\0nothing\0' | kv-del --keys -0 2>err
  assert_equal "$(kv-scan --keys)" d
  kv-scan --tsv | cmp - <(printf 'd\tv\n')
}

@test "kv-scan --count and --meta: every key, and what is known about it" {
  use_shared_cluster
  seq -f 'k%05.0f' 1 2500 | awk '{ print $1 "\tv" }' | kv-put --tsv 2>err
  assert_equal "$(kv-scan --count)" 2500
  assert_equal "$(kv-scan --count --prefix k000)" 99
  assert_equal "$(kv-scan --count --from k00010 --to k00013)" 3
  assert_equal "$(kv-scan --count --limit 1777)" 1777
  assert_equal "$(kv-scan --count --prefix nothing)" 0
  kv-put --ttl 1h $'odd\tkey' 12345
  make_siblings other
  kv-scan --meta --prefix o >out
  assert_equal "$(cut -f 1,2,5 out)" $'odd\\tkey\t5\t1\nother\t9\t2'
  assert_equal "$(cut -f 3 out | sed 's/^2.*Z$/time/')" $'time\n-'
  kv-scan --meta --jsonl --prefix o | jq -r '[.size, .expiry // "-", .timestamp, .siblings] | @tsv' |
    cmp - <(cut -f 2- out)
  # Its first column is what kv-del reads.
  kv-scan --meta | awk -F '\t' '$2 == 5 { print $1 }' | kv-del --tsv 2>err
  assert_equal "$(kv-scan --keys --prefix o)" other
  assert_exit 2 kv-scan --count --keys
  assert_exit 2 kv-scan --meta -0
}

@test "kv-del --prefix: asks on a terminal, and needs --yes without one" {
  command -v script >/dev/null || skip 'no script(1), which makes a terminal'
  use_shared_cluster
  seq -f 'tmp:%05.0f' 1 2500 | awk '{ print $1 "\tv" }' | kv-put --tsv 2>err
  printf 'tmp\tv\ntmq\tv\n' | kv-put --tsv 2>err
  assert_exit 2 kv-del --prefix tmp: </dev/null
  assert_message --yes
  assert_exit 2 kv-del --prefix '' --yes
  assert_exit 2 kv-del --prefix tmp: --yes k
  assert_exit 2 kv-del --yes k
  assert_exit 1 script -qec 'kv-del --prefix tmp:' /dev/null <<<no
  grep -q 'delete 2500 keys that begin with tmp: in keyspace test[0-9]*? \[y/N\]' out
  assert_equal "$(kv-scan --count)" 2502
  assert_exit 0 script -qec 'kv-del --prefix tmp:0' /dev/null <<<yes
  assert_equal "$(kv-scan --keys | paste -sd ' ')" 'tmp tmq'
  assert_exit 0 kv-del --prefix tm --yes
  grep -q 'read 2, deleted 2, rejected 0' err
  assert_exit 0 kv-del --prefix tm --yes
}

@test "kv-del --jsonl: any key, and a context with each" {
  use_shared_cluster
  printf '%s\n' '{"key":"a\u0000b","value":"v"}' '{"key_b64":"/w==","value":"v"}' \
    '{"key":"kept","value":"v"}' >lines
  kv-put --jsonl <lines 2>err
  assert_equal "$(kv-scan --keys --jsonl | wc -l)" 3
  head -n 2 lines | kv-del --jsonl 2>err
  grep -q 'read 2, deleted 2, rejected 0' err
  kv-scan --jsonl | cmp - <(tail -n 1 lines)
  # What its context has not seen stays.
  kv-get --jsonl kept >seen
  kv-put --sibling kept unseen
  assert_exit 2 kv-del --jsonl --rejects rejects < <(cat seen; echo '{"key":"k","context":"junk"}')
  assert_equal "$(kv-get kept)" unseen
  assert_equal "$(jq -c '[.record, .key, .context]' rejects)" '[2,"k","junk"]'
}

@test "--ttl needs a unit, and --meta says when the value expires" {
  use_shared_cluster
  kv-put --ttl 1h long v
  kv-put forever v
  assert_exit 0 kv-get --meta long forever
  jq -e -s 'def seconds: .[:19] + "Z" | fromdate;
    .[0].size == 1 and .[1].expiry == null and
    (.[0].expiry | seconds) - (.[0].timestamp | seconds) == 3600' out >/dev/null ||
    fail "$(<out)"
  kv-keyspace create "$KV_KEYSPACE-copy" >/dev/null
  kv-get --meta long | kv-put --jsonl --keyspace "$KV_KEYSPACE-copy" 2>err
  assert_equal "$(kv-get --meta --keyspace "$KV_KEYSPACE-copy" long | jq .expiry)" "$(kv-get --meta long | jq .expiry)"
  assert_exit 2 kv-put --ttl 5 k v
  assert_exit 1 kv-get k
}

# lives SECONDS KEY: whether the value was put to live so long.
lives() {
  kv-get --meta "$2" | jq -e --argjson seconds "$1" 'def seconds: .[:19] + "Z" | fromdate;
    (.expiry | seconds) - (.timestamp | seconds) == $seconds' >/dev/null
}

@test "kv-put --jsonl: a record's own ttl counts in place of --ttl" {
  use_shared_cluster 1 --partitions 8
  {
    printf '{"key":"own","value":"v","ttl":"30m"}\n{"key":"none","value":"v","ttl":null}\n'
    printf '{"key":"bad","value":"v","ttl":"30"}\n{"key":"number","value":"v","ttl":30}\n'
    printf '{"key":"zero","value":"v","ttl":"0s"}\n{"key":"long","value":"v","ttl":"36501d"}\n'
  } >lines
  assert_exit 2 kv-put --jsonl --ttl 1h --rejects rejects <lines
  grep -q 'read 6, stored 2, rejected 4' err
  lives 1800 own
  lives 3600 none
  jq -r .reason rejects >reasons
  cmp reasons - <<'END'
ttl: needs a whole number and a unit, one of ns us ms s m h d (as in 250ms or 1h30m)
"ttl" must be a string, such as "30m"
ttl: must be more than 0s
ttl: at most 36500d is allowed: shorten it or leave it out
END
  # What is tried again from the rejects still expires.
  printf '{"key":"again","value":"v","ttl":"30m"}\n' >lines
  assert_exit 2 kv-put --jsonl --w 2 --rejects rejects <lines
  kv-put --jsonl <rejects 2>err
  lives 1800 again
}

@test "kv-get -: one key on stdin is answered as on the command line" {
  use_shared_cluster 1 --partitions 8
  kv-put a $'one\n\n'
  kv-put b two
  printf 'a\n' | kv-get - | cmp - <(printf 'one\n\n')
  printf b | kv-get - | cmp - <(printf two)
  assert_exit 1 kv-get - <<<none
  assert_message 'none: no such key'
  assert_exit 2 kv-get - <<<$'a\nb'
  assert_message 'several keys need an output format'
  assert_equal "$(wc -c <out)" 0
  assert_exit 2 kv-get - </dev/null
  assert_message 'no key on stdin'
}

@test "several keys: in their order, the missing ones told" {
  use_shared_cluster
  printf '%s\tvalue %s\n' a a b b c c | kv-put --tsv 2>err
  assert_exit 1 kv-get -0 c nothing a
  cmp out <(printf 'c\0value c\0a\0value a\0')
  assert_message 'nothing: no such key'
  printf 'b\na\n' >keys
  assert_exit 0 kv-get --tsv - <keys
  cmp out <(printf 'b\tvalue b\na\tvalue a\n')
  printf 'b\0a\0' >keys
  assert_exit 0 kv-get -0 - <keys
  cmp out <(printf 'b\0value b\0a\0value a\0')
  assert_exit 2 kv-get a b
  assert_exit 2 kv-get --tsv --context-to x a b
  assert_exit 2 kv-get --tsv --context-to x - <keys
  assert [ ! -e x ]
}

@test "kv-scan --keys | kv-get -: the same keys, in every format" {
  use_shared_cluster
  printf '%s\tv\n' 'tab\tkey' 'line\nkey' 'back\\slash\\tkey' plain | kv-put --tsv 2>err
  kv-scan --tsv >all
  assert_equal "$(wc -l <all)" 4
  kv-scan --keys --tsv | kv-get --tsv - | cmp - all
  kv-scan -0 >all
  kv-scan --keys -0 | kv-get -0 - | cmp - all
  kv-scan --keys --jsonl | kv-get --jsonl - | jq -c '{key, value}' | cmp - <(kv-scan --jsonl)
  assert_exit 2 kv-get --tsv - <<<'back\slash'
  assert_message 'kv-get: line 1: a backslash that begins none of'
  # As they are.
  kv-scan --keys --prefix back | kv-get --meta - | jq -r .key | cmp - <(kv-scan --keys --prefix back)
}

@test "--r and --w by number" {
  use_shared_cluster
  for number in 1 2 3; do
    assert_exit 0 kv-put --w "$number" "k$number" "$number"
    # Only a read with R + W > N is sure to see the write.
    assert_exit 0 kv-get --r $((4 - number)) "k$number"
    assert_equal "$(<out)" "$number"
  done
}

@test "--resume: an interrupted stream goes on, and nothing is lost" {
  use_shared_cluster
  local count=20000
  seq -f 'k%06.0f' 1 "$count" | awk '{ print $1 "\tvalue of " $1 }' >lines
  # The reader gets the first half and waits: the kill comes in the middle, for certain.
  mkfifo feed
  kv-put --tsv --resume position --rejects rejects <feed 2>err &
  local writer=$!
  exec 5>feed
  head -n 10000 lines >&5
  await 30 key_is 'value of k009000' k009000
  await 30 grep -q '^[1-9]' position
  kill -KILL "$writer"
  wait "$writer" || true
  exec 5>&-
  local at
  at=$(<position)
  assert [ "$at" -le 10000 ]
  assert_exit 0 kv-put --tsv --resume position --keep-position --rejects rejects <lines
  grep -q "read $count, skipped $at," err
  assert_equal "$(<position)" "$count"
  kv-scan --tsv | cmp - lines
  # Once more: all is settled.
  assert_exit 0 kv-put --tsv --resume position <lines
  grep -q "skipped $count, stored 0" err
}

@test "SIGINT ends a stream; what it had not stored, --resume does" {
  use_shared_cluster
  seq -f 'k%06.0f' 1 3000 | awk '{ print $1 "\t" $1 }' >lines
  mkfifo feed
  # A shell's background job ignores SIGINT: python gives it back its default.
  python3 -c 'import os, signal, sys
signal.signal(signal.SIGINT, signal.SIG_DFL)
os.execvp(sys.argv[1], sys.argv[1:])' kv-put --tsv --resume position <feed 2>err &
  local writer=$! code=0
  exec 5>feed
  head -n 2000 lines >&5
  await 30 key_is k001000 k001000
  kill -INT "$writer"
  wait "$writer" || code=$?
  exec 5>&-
  assert_equal "$code" 130
  assert_exit 0 kv-put --tsv --resume position <lines
  kv-scan --tsv | cmp - lines
}

@test "a closing newline and progress on a terminal only" {
  command -v script >/dev/null || skip 'no script(1), which makes a terminal'
  use_shared_cluster
  kv-put k value
  kv-put line $'value\n'
  kv-get k | cmp - <(printf value)
  script -qec 'kv-get k' /dev/null </dev/null | cmp - <(printf 'value\r\n')
  script -qec 'kv-get line' /dev/null </dev/null | cmp - <(printf 'value\r\n')
  # A value from a terminal is refused, unless it is asked for by name.
  local code=0
  script -qec 'kv-put typed' /dev/null </dev/null >out || code=$?
  assert_equal "$code" 2
  grep -q 'no value' out
  assert_exit 1 kv-get typed
  # Progress is no part of what a pipe gets.
  seq -f 'k%06.0f' 1 20000 | awk '{ print $1 "\t" $1 }' >lines
  kv-put --tsv <lines 2>err
  assert_equal "$(wc -l <err)" 1
  assert_equal "$(grep -c $'\r' err || true)" 0
  script -qec 'kv-put --tsv <lines' /dev/null </dev/null >out
  grep -q 'stored 20000' out
  grep -q $'\r\x1b\[K' out
}

@test "SIGPIPE ends quietly" {
  use_shared_cluster
  seq -f 'k%06.0f' 1 20000 | awk '{ print $1 "\tvalue " $1 }' | kv-put --tsv 2>err
  local statuses
  kv-scan 2>err | head -n 1 >out && statuses=("${PIPESTATUS[@]}") || statuses=("${PIPESTATUS[@]}")
  assert_equal "${statuses[0]}" 141
  assert_equal "$(<out)" $'k000001\tvalue k000001'
  assert_equal "$(wc -c <err)" 0
  kv-scan --keys -0 2>err.scan | kv-get -0 - 2>err.get | head -c 10 >out || true
  cmp out <(printf 'k000001\0va')
  assert_equal "$(cat err.scan err.get | wc -c)" 0
}

@test "kv-del - refuses pairs in place of keys" {
  use_shared_cluster 1 --partitions 8
  printf 'a\t1\nb\t2\n' | kv-put --tsv
  for format in --tsv --jsonl; do
    kv-scan "$format" >pairs
    assert_exit 2 kv-del - <pairs
    assert_equal "$(grep -c 'line .: looks like a key with a value' err) $(wc -l <err)" '2 3'
  done
  kv-scan --keys >keys
  assert_exit 0 kv-del - <keys
  assert_equal "$(wc -l <err) $(kv-scan --count)" '1 0'
}

# `tail -f | kv-put` is a pipeline, too.
@test "a slow producer: what it has given is stored and shown while more is awaited" {
  use_shared_cluster
  mkfifo keys records
  kv-put --tsv <records 2>err &
  local put=$!
  exec 7>records
  printf 'slow\tvalue\n' >&7
  await 30 eval 'kv-get slow >/dev/null 2>&1'
  assert_equal "$(kv-get slow)" value
  kv-get --tsv - <keys >shown 7>&- &
  local get=$!
  exec 8>keys
  printf 'slow\n' >&8
  await 30 grep -q value shown
  printf 'slow\n' >&8
  printf 'slower\tvalue\n' >&7
  exec 7>&- 8>&-
  wait "$put"
  wait "$get"
  assert_equal "$(<shown)" $'slow\tvalue\nslow\tvalue'
  assert_equal "$(kv-get slower)" value
}

# bats test_tags=faults
@test "a slow producer: the wait for a record does not count towards its --timeout" {
  use_shared_cluster
  kv-put slow value
  mkfifo keys
  kv-get --tsv --timeout 5s - <keys >shown &
  local get=$!
  exec 8>keys
  printf 'slow\n' >&8
  await 30 grep -q value shown
  # This request fails after twice the stream's timeout.
  assert_exit 3 kv-get --endpoint "ipc://$PWD/nobody" --timeout 10s slow
  printf 'slow\n' >&8
  exec 8>&-
  wait "$get"
  assert_equal "$(<shown)" $'slow\tvalue\nslow\tvalue'
}

@test "--resume retries a record that did not fit into the rejects file" {
  use_shared_cluster 1 --partitions 8
  seq -f 'no tab %g' 200 >lines
  assert_exit 8 bash -c 'trap "" XFSZ; ulimit -f 2; kv-put --tsv --rejects bad --resume position' <lines
  assert_exit 2 kv-put --tsv --rejects bad --resume position <lines
  jq -r .raw bad | cmp - lines
}

@test "the files of --resume are not the rejects file, nor another command's" {
  use_shared_cluster 1 --partitions 8
  echo '{"key":"k","value":"v"}' >records
  local name
  for name in position ./position.sum position.new "$PWD/position.sum.new"; do
    assert_exit 2 kv-put --jsonl --resume position --rejects "$name" <records
    assert_message '--resume writes this file'
  done
  assert_exit 2 kv-put --jsonl --resume bad.partial --rejects bad <records
  assert_exit 0 kv-put --jsonl --resume position --keep-position <records
  assert_exit 2 kv-del --jsonl --resume position <records
  assert_message 'belongs to a job of kv-put'
  assert_exit 0 kv-put --jsonl --resume position <records
  grep -q 'skipped 1' err
}

@test "--resume saves the position while the input is idle" {
  use_shared_cluster 1 --partitions 8
  assert_exit 0 kv-put --tsv --resume position --keep-position < <(seq -f $'k%g\tv' 100 && await 30 grep -sqx 100 position && printf 'last\tv\n')
  assert_equal "$(<position)" 101
}

@test "kv-del does not take rejected records for keys" {
  use_shared_cluster 1 --partitions 8
  assert_exit 2 kv-del - --keyspace "$KV_KEYSPACE-late" --rejects bad <<<k
  assert_exit 2 kv-del - <bad
  grep -q 'use --jsonl to retry' err
}

@test "a retry of rejects keeps --ttl, and never stores the reasons as values" {
  use_shared_cluster 1 --partitions 8
  local late=$KV_KEYSPACE-late
  printf '{"id":1}\n{"name":"b"}\n' >objects
  assert_exit 2 kv-put --jsonl --key-column id --ttl 1h --keyspace "$late" --rejects bad <objects
  assert_exit 2 kv-put --jsonl <bad
  grep -q 'correct it in the first input' err
  assert_exit 2 kv-put --jsonl --key-column key <bad
  grep -q 'retry it without --key-column' err
  assert_exit 2 kv-put --jsonl --key-column key --value-column value --key-prefix p: <bad
  grep -q 'retry it without --key-column' err
  kv-scan --jsonl --expiry | jq -e '.value == "{\"id\":1}" and .expiry != null'
}

@test "a rejected record keeps the context of --context, so its retry spares a concurrent write" {
  use_shared_cluster 1 --partitions 8
  kv-put --context-to seen key first
  kv-put key concurrent
  echo '{"key":"key","value":"mine"}' >records
  assert_exit 2 kv-put --jsonl --context seen --keyspace "$KV_KEYSPACE-late" --rejects bad <records
  kv-put --jsonl <bad
  [[ $(kv-get --siblings --jsonl key | jq -r .value | sort | paste -sd ' ') == 'concurrent mine' ]]
}

@test "--ttl does not shorten the life of a rejected record that has its own expiry" {
  use_shared_cluster 1 --partitions 8
  kv-put --ttl 2400h key value
  kv-scan --jsonl --expiry >records
  assert_exit 2 kv-put --jsonl --keep-expiry --ttl 1s --keyspace "$KV_KEYSPACE-late" --rejects bad <records
  jq -e 'has("expiry") and (has("ttl") | not)' bad
  assert_exit 0 kv-put --jsonl <bad
  assert_equal "$(kv-scan --jsonl --expiry | jq .expiry)" "$(jq .expiry records)"
}

@test "what is stored is its owner's alone" {
  use_shared_cluster
  kv-put secret value
  assert_equal "$(find "$KV_CLUSTER_DIR"/member-*/data/* -perm /077 ! -type s)" ''
}

# bats test_tags=floods
@test "many large values come back whole, and kv-node stays within its memory" {
  KV_NODE_MEMORY=192MiB start_cluster 3 --partitions 16
  head -c 1048576 /dev/urandom >value
  local i
  for ((i = 0; i < 60; i++)); do kv-put "big:$i" --file value; done
  for ((i = 0; i < 60; i++)); do printf 'big:%d\n' "$i"; done | kv-get --tsv - >found
  assert_equal "$(wc -l <found)" 60
  # All the same, and one of them byte for byte.
  assert_equal "$(LC_ALL=C cut -f 2- found | sort -u | wc -l)" 1
  kv-get big:59 | cmp - value
  local member pid
  while read -r member _ pid; do
    (($(awk '/^VmHWM/ { print $2 }' "/proc/$pid/status") <= 192 * 1024)) ||
      fail "member $member: $(grep VmHWM "/proc/$pid/status")"
  done < <(kv-cluster pids | grep kv-node)
}
