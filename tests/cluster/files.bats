#!/usr/bin/env bats
# kv-put --files and kv-get --to: files and trees there and back.

load commands

make_tree() {
  python3 - <<'PYTHON'
import os, random
random.seed(7)
def write(path, data):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "wb") as file:
        file.write(data)
names = [b"with space", b"with\nnewline", b"\xff\xfe not utf-8", b"tab\there", b"-dash", b"'quote\"", b"*", b"back\\slash"]
for i, name in enumerate(names):
    write(b"tree/" + name, name * i)
    write(b"tree/" + name + b".d/" + name, b"in " + name)
    write(b"tree/deep/" + b"/".join(names[:i + 1]) + b".f", random.randbytes(1000))
write(b"tree/large", random.randbytes(900_000))
os.makedirs(b"tree/empty/directory")
os.symlink(b"with space", b"tree/link")
PYTHON
}

@test "a tree with names of every kind comes back as it was" {
  use_shared_cluster 3 --partitions 16
  make_tree
  assert_exit 0 kv-put --files --follow-links tree
  grep -qE '^kv-put: stored [0-9]+ files, [0-9]+ bytes in [0-9.]+ s$' err
  kv-scan --keys -0 | kv-get -0 --to back -
  diff -r tree back/tree
  # Single files, and a prefix in front of all.
  printf one >one
  assert_exit 0 kv-put --files --prefix site/ one tree/deep tree/large
  kv-get site/one | cmp - one
  assert_exit 0 kv-get --to there site/one site/tree/large
  cmp there/site/one one
  cmp there/site/tree/large tree/large
  # Paths that lead out of a directory come back within one.
  kv-put --files --prefix out/ "$PWD/tree/deep" 2>err
  grep -qF 'keys leave out the leading /' err
  (cd tree/deep && kv-put --files ../../one ../large) 2>err
  kv-scan --keys -0 --prefix out/ | kv-get -0 --to absolute -
  diff -r tree/deep "absolute/out$PWD/tree/deep"
  assert_exit 0 kv-get --to above one large
  cmp above/one one
  assert_exit 2 kv-put --files one tree/../one
  grep -qF 'tree/../one: invalid: another file has this key already' err
  # A time to live holds here, too, however short.
  kv-put --files --ttl 1ns --prefix brief/ one
  await 30 eval '! kv-get brief/one >out 2>err'
  # Over what is there.
  printf two | kv-put site/one
  assert_exit 0 kv-get --to there site/one
  assert_equal "$(<there/site/one)" two
}

@test "5,000 small files come back" {
  use_shared_cluster 3 --partitions 16
  python3 - <<'PYTHON'
import os
for i in range(5000):
    os.makedirs(f"many/{i % 50}", exist_ok=True)
    open(f"many/{i % 50}/{i}", "w").write(f"file {i}\n" * (i % 40))
PYTHON
  assert_exit 0 kv-put --files many
  grep -q 'stored 5000 files' err
  kv-scan --keys -0 --prefix many/ | kv-get -0 --to back -
  diff -r many back/many
}

@test "names that leave the directory are refused, one by one" {
  use_shared_cluster 3 --partitions 16
  for key in "$PWD/outside" ../outside a/../../outside link/outside good; do
    kv-put -- "$key" value
  done
  mkdir to elsewhere
  ln -s ../elsewhere to/link
  assert_exit 2 kv-get --to to "$PWD/outside" ../outside a/../../outside link/outside good
  assert_equal "$(grep -c 'not written' err)" 4
  assert_equal "$(<to/good)" value
  assert_file_not_exist outside
  assert_equal "$(ls elsewhere)" ''
  assert_exit 1 kv-get --to to nothing good
  kv-put --sibling good other
  assert_exit 5 kv-get --to to good
  assert_equal "$(<to/good)" value
}

@test "extracted files are private, and keys that would share one are refused" {
  use_shared_cluster 3 --partitions 16
  printf '%s\t%s\n' site/a one site//a two ./site/a three ./site/b four | kv-put --tsv
  umask 022
  assert_exit 2 kv-get --to to site/a site//a ./site/a ./site/b
  assert_equal "$(grep -c 'another key has the same file' err) $(<to/site/a) $(<to/site/b)" '2 one four'
  assert_equal "$(stat -c %a to to/site to/site/* | xargs)" '700 700 600 600'
  chmod 644 to/site/a
  kv-get --to to site/a
  assert_equal "$(stat -c %a to/site/a)" 644
}

@test "what cannot be stored is told, and costs only itself" {
  use_shared_cluster 3 --partitions 16
  mkdir tree
  echo good >tree/good
  head -c 2000000 /dev/zero >tree/large
  mkfifo tree/pipe
  ln -s ../tree tree/loop
  ln -s nowhere tree/dangling
  assert_exit 8 kv-put --files tree missing
  grep -q 'tree/large: .*limit' err
  grep -q 'tree/pipe: .*left out' err
  grep -q 'tree/loop: .*left out' err
  grep -q 'tree/dangling: ' err
  grep -q 'missing: ' err
  grep -q 'stored 1 files, 5 bytes, left out 5 in' err
  assert_equal "$(kv-get tree/good)" good
  assert_equal "$(kv-scan --keys)" tree/good
}

@test "what goes with --files and --to, and what does not" {
  assert_exit 2 kv-put --files
  assert_exit 2 kv-put --files --jsonl file
  assert_exit 2 kv-put --files --value value file
  assert_exit 2 kv-put --prefix p key value
  assert_exit 2 kv-put key value more
  assert_message "unexpected argument 'more'"
  assert_exit 2 kv-get --to directory --siblings key
  assert_file_not_exist directory
}

@test "keys have no empty or dot segments, however the path is written" {
  use_shared_cluster 3 --partitions 16
  mkdir -p site/images site/empty
  touch site/.hidden site/images/a
  (cd site && kv-put --files . && kv-put --files --prefix again/ .//images/./)
  (cd site/empty && kv-put --files .)
  assert_equal "$(kv-scan --keys | xargs)" '.hidden again/images/a empty/ images/a'
}
