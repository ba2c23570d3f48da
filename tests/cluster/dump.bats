#!/usr/bin/env bats
# kv-dump and kv-restore: what was dumped is there again, wherever, whenever and however often.

load commands

# Keys of every kind: binary ones, siblings, empty and large values, those that expire.
fill() {
  python3 - >pairs <<'PYTHON'
import sys
out = sys.stdout.buffer
for byte in range(1, 256):
    out.write(b"every:" + bytes([byte]) + b"\0" + bytes([byte, 10, byte]) + b"\0")
for number in range(1500):
    out.write(b"many:%d\0value of %d\0" % (number, number))
PYTHON
  kv-put -0 <pairs 2>err
  python3 -c 'import sys; sys.stdout.buffer.write(bytes(range(256)) * 2000)' >large
  kv-put large <large
  kv-put empty ''
  printf 'with\0nul' | kv-put nul
  put_siblings cart:7 milk bread eggs
}

siblings_of() {
  kv-get --siblings "$1" | jq -r .value | sort | paste -sd ' '
}

@test "a dump is restored after all members have lost everything, and dumps the same again" {
  start_cluster 3 --partitions 16
  fill
  kv-put --ttl 1h session token
  assert_exit 0 kv-dump
  grep -qE '^kv-dump: dumped 1760 keys, 1762 values, [0-9]+ bytes in [0-9.]+ s from keyspace default$' err
  mv out before
  kv-cluster down --purge
  start_cluster 3 --partitions 16
  assert_equal "$(kv-scan --keys | wc -l)" 0
  assert_exit 0 kv-restore --keyspace default <before
  grep -qE '^kv-restore: read 1760, restored 1760 in [0-9.]+ s \([0-9]+/s\) into keyspace default$' err
  assert_equal "$(wc -c <out)" 0
  kv-dump 2>err | cmp - before
  kv-get large | cmp - large
  assert_equal "$(siblings_of cart:7)" 'bread eggs milk'
}

@test "a restore that is repeated writes nothing, and one over changes writes those alone" {
  use_shared_cluster 3 --partitions 16
  fill
  kv-dump >before 2>err
  kv-get --r all --siblings cart:7 >dots
  assert_exit 0 kv-restore --keyspace "$KV_KEYSPACE" <before
  grep -q 'read 1759, restored 0, unchanged 1759 in' err
  # Not even the dots of siblings are new.
  kv-get --r all --siblings cart:7 | diff - dots
  kv-put many:1 changed
  kv-del many:2
  kv-get --siblings --context-to context cart:7 >siblings
  kv-put --context context cart:7 resolved
  put_siblings many:3 another
  kv-put new value
  assert_exit 0 kv-restore --keyspace "$KV_KEYSPACE" <before
  grep -q 'read 1759, restored 4, unchanged 1755 in' err
  assert_equal "$(kv-get new)" value
  kv-del new
  kv-dump 2>err | cmp - before
}

@test "--keep-existing leaves what is there" {
  use_shared_cluster 3 --partitions 16
  kv-put one 1
  kv-put two 2
  put_siblings cart milk bread
  kv-dump >before 2>err
  kv-put one changed
  kv-del two
  kv-get --siblings --context-to context cart >siblings
  kv-put --context context cart milk
  assert_exit 0 kv-restore --keyspace "$KV_KEYSPACE" --keep-existing <before
  grep -q 'read 3, restored 1, kept 2 in' err
  assert_equal "$(kv-get one)" changed
  assert_equal "$(kv-get two)" 2
  assert_equal "$(kv-get cart)" milk
}

@test "another cluster with other members takes a dump, siblings included" {
  start_cluster 3 --partitions 16
  fill
  kv-dump >before 2>err
  kv-cluster down --purge
  # One member with another number of partitions, and then five.
  start_cluster 1 --partitions 4
  assert_exit 0 kv-restore --keyspace default <before
  kv-dump 2>err | cmp - before
  assert_equal "$(siblings_of cart:7)" 'bread eggs milk'
  kv-cluster down --purge
  start_cluster 5 --partitions 64
  assert_exit 0 kv-restore --keyspace default <before
  kv-dump 2>err | cmp - before
}

@test "a keyspace's time to live does not take away a restored value that had none" {
  use_shared_cluster 3 --partitions 16
  kv-put forever value
  kv-dump >before 2>err
  kv-keyspace create "$KV_KEYSPACE-brief" --ttl 500ms
  KV_KEYSPACE+=-brief
  assert_exit 0 kv-restore --keyspace "$KV_KEYSPACE" <before
  assert_equal "$(kv-get --meta forever | jq -r .expiry)" null
  assert_exit 0 kv-restore --keyspace "$KV_KEYSPACE" <before
  grep -q 'restored 0, unchanged 1' err
}

# backdate DUMP: moves each expiry of 2099-01-01 to 2001-01-01, and corrects the checksums (kv-format(5)).
backdate() {
  python3 - "$1" <<'PYTHON'
import calendar, ctypes, struct, sys
xxh = ctypes.CDLL("libxxhash.so.0").XXH3_64bits_withSeed
xxh.restype = ctypes.c_uint64
xxh.argtypes = [ctypes.c_char_p, ctypes.c_size_t, ctypes.c_uint64]

def expiry(year):
    """Both years make a varint of eight bytes."""
    microseconds = calendar.timegm((year, 1, 1, 0, 0, 0)) * 10**6
    return bytes(microseconds >> 7 * i & 127 | (128 if i < 7 else 0) for i in range(8))

with open(sys.argv[1], "rb") as file:
    parts = [file.read(24)]
    (chain,) = struct.unpack("<Q", parts[0][16:])
    while length := file.read(8)[:4]:
        body = file.read(int.from_bytes(length, "little") + 8)[:-8].replace(expiry(2099), expiry(2001))
        check = xxh(length, 4, chain) % 2**32
        chain = xxh(body, len(body), chain)
        parts += [length, struct.pack("<I", check), body, struct.pack("<Q", chain)]
with open(sys.argv[1], "wb") as file:
    file.writelines(parts)
PYTHON
}

@test "expiry: what has expired is left out, and the rest expires when it would have" {
  use_shared_cluster 3 --partitions 16
  kv-put --ttl 1h long value
  put_siblings both stays
  printf '{"key":"%s","value":"goes","expiry":"2099-01-01T00:00:00Z"}\n' short both |
    kv-put --jsonl --keep-expiry --sibling
  expiry=$(kv-get --meta long | jq -r .expiry)
  kv-dump >before 2>err
  grep -q 'dumped 3 keys, 4 values' err
  backdate before
  kv-del long short both
  assert_exit 0 kv-restore --keyspace "$KV_KEYSPACE" <before
  grep -q 'read 3, restored 2, expired 1 in' err
  assert_exit 1 kv-get short
  assert_equal "$(kv-get both)" stays
  assert_equal "$(kv-get --meta long | jq -r .expiry)" "$expiry"
  assert_exit 0 kv-restore --keyspace "$KV_KEYSPACE" <before
  grep -q 'restored 0, unchanged 2, expired 1 in' err
}

@test "--prefix and --keyspace" {
  use_shared_cluster 3 --partitions 16
  fill
  kv-dump --prefix every: >every 2>err
  grep -q 'dumped 255 keys' err
  kv-keyspace create "$KV_KEYSPACE-other" >/dev/null
  assert_exit 0 kv-restore --keyspace "$KV_KEYSPACE-other" <every
  assert_equal "$(kv-scan --keyspace "$KV_KEYSPACE-other" --tsv | wc -l)" 255
  kv-dump --keyspace "$KV_KEYSPACE-other" 2>err | cmp - every
  assert_exit 2 kv-dump --keyspace nowhere
  assert_message 'no keyspace'
  assert_exit 2 kv-restore --keyspace nowhere <every
  # All bytes 0xff: there is no first key behind them.
  kv-put $'\xff\xff' last
  kv-dump --prefix $'\xff' 2>err >out
  grep -q 'dumped 1 keys' err
}

@test "a dump is restored only into the keyspace that the command line names" {
  use_shared_cluster 3 --partitions 16
  kv-put user:1 dumped
  kv-dump >dump
  kv-put user:1 present
  assert_exit 2 kv-restore <dump
  assert_message 'with --keyspace'
  assert_exit 2 kv-restore --keyspace '' <dump
  assert_equal "$(kv-get user:1)" present
}

@test "a cp dump leaves no file behind when it is killed, and fails without space for its copy" {
  use_shared_cluster 3 --partitions 16
  export KV_KEYSPACE=$KV_KEYSPACE-cp TMPDIR=$PWD/scratch
  kv-keyspace create "$KV_KEYSPACE" --kind cp
  seq -f "%g"$'\t'"$(printf %010000d 0)" 100 | kv-put --tsv
  assert_exit 8 kv-dump
  assert_message 'set TMPDIR'
  mkdir scratch
  # The limit on the size of files stands in for a full disk.
  assert_exit 8 bash -c "trap '' XFSZ && ulimit -f 100 && exec kv-dump"
  assert_message 'set TMPDIR'
  assert_file_empty out

  # The dump is larger than the pipe, so kv-dump still has its copy after the first byte.
  mkfifo pipe
  kv-dump >pipe 3>&- &
  local dump=$!
  {
    head -c 1 >/dev/null
    assert_equal "$(find "/proc/$dump/fd" -lname "$TMPDIR/*" -exec stat -L -c %a {} +)" 600
    kill -KILL "$dump"
  } <pipe
  wait "$dump" || true
  assert_equal "$(ls -A scratch)" ''
}

@test "a cp dump without a majority writes nothing, unless --r accepts an incomplete one" {
  start_cluster 3 --partitions 4
  export KV_KEYSPACE=bank
  kv-keyspace create bank --kind cp
  kv-put a 1
  kv-wait --settled
  kv-cluster kill 2
  kv-cluster kill 3
  assert_exit 3 kv-dump --timeout 500ms
  assert_file_empty out
  await 60 assert_exit 0 kv-dump --r 1 --timeout 2s
  grep -q 'warning: the dump is incomplete: .*transactions cannot be kept atomic' err
  grep -q 'dumped 1 keys' err
}

@test "a damaged or cut dump: exit 6, the offset, and what was restored before it" {
  use_shared_cluster 3 --partitions 16
  # Several blocks.
  python3 -c 'for i in range(2000): print(f"key-{i:04}\t" + "x" * 500)' | kv-put --tsv 2>err
  kv-dump >whole 2>err
  size=$(wc -c <whole)
  python3 - <<'PYTHON'
data = bytearray(open("whole", "rb").read())
data[len(data) * 3 // 4] ^= 1
open("damaged", "wb").write(data)
PYTHON
  kv-keyspace create "$KV_KEYSPACE-a" >/dev/null
  assert_exit 6 kv-restore --keyspace "$KV_KEYSPACE-a" <damaged
  grep -qE '^kv-restore: corrupt: offset [0-9]+: .*; the [0-9]+ keys before it, up to key-[0-9]+,' err
  restored=$(sed -nE 's/.* the ([0-9]+) keys before it.*/\1/p' err)
  assert [ "$restored" -gt 500 ]
  assert_equal "$(kv-scan --keyspace "$KV_KEYSPACE-a" --keys | wc -l)" "$restored"
  grep -q "read $restored, restored $restored in" err
  # The rest, from a whole one.
  assert_exit 0 kv-restore --keyspace "$KV_KEYSPACE-a" <whole
  grep -q "unchanged $restored" err
  kv-dump --keyspace "$KV_KEYSPACE-a" 2>err | cmp - whole

  kv-keyspace create "$KV_KEYSPACE-b" >/dev/null
  for part in 0 10 24 "$((size / 2))" "$((size - 1))"; do
    head -c "$part" whole >cut-dump
    assert_exit 6 kv-restore --keyspace "$KV_KEYSPACE-b" <cut-dump
    grep -q "offset $part" err
  done
  assert_exit 2 kv-restore --keyspace "$KV_KEYSPACE" <<<'{"key":"a","value":"b"}'
  grep -q 'not a dump' err
  assert_exit 2 kv-restore --keyspace "$KV_KEYSPACE" < <(gzip -c whole)
  grep -q 'gzip -dc' err
}

@test "a dump says so when it is not whole" {
  start_cluster 3 --partitions 16
  kv-put --w 3 k v
  kv-cluster kill 3
  assert_exit 0 kv-dump
  mv out dump
  kv-cluster kill 2
  assert_exit 3 kv-dump --timeout 500ms
  assert_message unavailable
  mv out cut-dump
  assert_exit 6 kv-restore --keyspace default --timeout 500ms <cut-dump
  assert_exit 3 kv-restore --keyspace default --timeout 2s <dump
  assert_exit 0 kv-dump --sloppy --r 1
  grep -q 'warning: the dump is incomplete' err
  # Only the last block's body and checksum differ.
  cmp <(head -c -11 out) <(head -c -11 dump)
  assert_exit 8 bash -c 'kv-dump --sloppy --r 1 >/dev/full'
}

@test "--resume goes on where an interrupted restore was" {
  use_shared_cluster 3 --partitions 16
  fill
  kv-dump >whole 2>err
  size=$(wc -c <whole)
  kv-keyspace create "$KV_KEYSPACE-copy" >/dev/null
  # The dump comes from a slow producer, which is stopped in the middle; then the same again, whole.
  mkfifo pipe
  kv-restore --keyspace "$KV_KEYSPACE-copy" --resume position <pipe 2>err &
  restore=$!
  exec 9>pipe
  head -c "$((size - 30))" whole >&9
  half_done() { [[ $(kv-scan --keyspace "$KV_KEYSPACE-copy" --keys --prefix every:a | wc -l) == 1 ]]; }
  await 30 half_done
  is_saved() { [[ $(<position) == $(kv-scan --keyspace "$KV_KEYSPACE-copy" --count) ]]; }
  await 30 is_saved
  kill -9 "$restore"
  wait "$restore" || true
  exec 9>&-
  grep -qE '^[0-9]+$' position
  assert_exit 0 kv-restore --keyspace "$KV_KEYSPACE-copy" --resume position --keep-position <whole
  assert_equal "$(<position)" 1759
  kv-dump --keyspace "$KV_KEYSPACE-copy" 2>err | cmp - whole
  assert_exit 0 kv-restore --keyspace "$KV_KEYSPACE-copy" --resume position --keep-position <whole
  grep -q 'read 1759, skipped 1759, restored 0 in' err
  kv-dump --prefix many: >part 2>err
  assert_exit 2 kv-restore --keyspace "$KV_KEYSPACE-copy" --resume position <part
  grep -q 'give the same dump' err
  # A file that is left from another job must not make this one skip keys.
  assert_exit 2 kv-restore --keyspace "$KV_KEYSPACE" --resume position <whole
  grep -q 'belongs to another keyspace' err
  kv-put '!first' value
  kv-dump >longer 2>err
  assert_exit 2 kv-restore --keyspace "$KV_KEYSPACE-copy" --resume position <longer
  assert_exit 0 kv-restore --keyspace "$KV_KEYSPACE-copy" --resume position <whole
}

@test "--resume keeps a position that is not for this keyspace, even if that is empty" {
  use_shared_cluster 3 --partitions 16
  printf 'a\t1\nb\t2\n' | kv-put --tsv
  kv-dump >whole 2>err
  kv-restore --keyspace "$KV_KEYSPACE" --resume position --keep-position <whole
  kv-keyspace create "$KV_KEYSPACE-other" >/dev/null
  assert_exit 2 kv-restore --keyspace "$KV_KEYSPACE-other" --resume position <whole
  assert_equal "$(<position)" 2
  kv-keyspace empty "$KV_KEYSPACE" --yes
  assert_exit 2 kv-restore --keyspace "$KV_KEYSPACE" --resume position <whole
  grep -q 'emptied or dropped since' err

  echo 'not a position' >other
  assert_exit 2 kv-restore --keyspace "$KV_KEYSPACE" --resume other <whole
  assert_equal "$(<other)" 'not a position'
}

@test "--resume refuses its position if the keyspace was emptied, and another client has written since" {
  start_cluster 4 --encrypted --partitions 16
  kv-access add loader --role write >loader.toml
  printf 'a\t1\nb\t2\n' >records
  kv-put --config loader.toml --tsv --resume loaded --keep-position <records
  kv-dump >whole 2>err
  kv-restore --keyspace default --config loader.toml --resume restored --keep-position <whole
  kv-keyspace empty "${KV_KEYSPACE:-default}" --yes
  kv-put other value
  for _ in first again; do
    assert_exit 2 kv-put --config loader.toml --tsv --resume loaded <records
    grep -q 'emptied or dropped since' err
    assert_exit 2 kv-restore --keyspace default --config loader.toml --resume restored <whole
    grep -q 'emptied or dropped since' err
  done
  echo 1 >loaded
  assert_exit 2 kv-put --config loader.toml --tsv --resume loaded <records
}

@test "--resume refuses its position in a cluster that was set up again" {
  start_cluster 1 --partitions 4
  printf 'a\t1\n' >records
  kv-put --tsv --resume position --keep-position <records
  kv-cluster down --purge
  start_cluster 1 --partitions 4
  assert_exit 2 kv-put --tsv --resume position <records
  grep -q 'another keyspace or cluster' err
}

@test "--resume learns its keyspace after an outage at the start" {
  start_cluster 1 --partitions 4
  kv-cluster pause 1 kv-coordinator
  mkfifo pipe
  kv-put --tsv --timeout 2s --resume position --keep-position <pipe 2>err &
  local put=$!
  exec 9>pipe
  await 30 test -e position.sum
  kv-cluster resume 1 kv-coordinator 9>&-
  kv-wait --settled --timeout 60s
  printf 'a\t1\n' >&9
  exec 9>&-
  wait "$put"
  kv-keyspace empty "${KV_KEYSPACE:-default}" --yes
  assert_exit 2 kv-put --tsv --resume position <<<$'a\t1'
  grep -q 'emptied or dropped since' err
}

@test "--resume with --keep-existing completes the siblings of a key that was interrupted" {
  use_shared_cluster 3 --partitions 16
  put_siblings cart milk bread
  kv-dump >whole 2>err
  kv-keyspace create "$KV_KEYSPACE-copy" >/dev/null
  # As an interrupted run leaves it.
  kv-put --keyspace "$KV_KEYSPACE-copy" cart milk
  echo 0 >position
  assert_exit 0 kv-restore --keyspace "$KV_KEYSPACE-copy" --keep-existing --resume position <whole
  grep -q 'read 1, restored 1 in' err
  kv-dump --keyspace "$KV_KEYSPACE-copy" 2>err | cmp - whole
  # Without an earlier run it is somebody's choice.
  kv-keyspace create "$KV_KEYSPACE-other" >/dev/null
  kv-put --keyspace "$KV_KEYSPACE-other" cart milk
  assert_exit 0 kv-restore --keyspace "$KV_KEYSPACE-other" --keep-existing --resume new <whole
  grep -q 'kept 1 in' err
}

@test "kv-format(5) describes a dump to the byte" {
  use_shared_cluster 3 --partitions 16
  fill
  kv-dump >dump 2>err
  kv-scan -0 --prefix many: >scanned
  python3 - "$project/man/kv-format.5.scd" <<'PYTHON'
import re, sys
for code in re.findall(r"^```\n((?:import ctypes|def varint).*?)^```\n", open(sys.argv[1]).read(), flags=re.S | re.M):
    exec(code)
keys = dict(dumped(open("dump", "rb").read()))
assert len(keys) == 1759, len(keys)
assert keys[b"cart:7"] == [(b"bread", 0), (b"eggs", 0), (b"milk", 0)], keys[b"cart:7"]
fields = open("scanned", "rb").read().split(b"\0")
for key, value in zip(fields[::2], fields[1::2]):
    assert keys[key] == [(value, 0)], key
PYTHON
}
