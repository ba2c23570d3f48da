#!/usr/bin/env bats
# What `meson install` leaves for a user.

load setup

# The example is compiled here, where a test's time limit does not apply.
setup_file() {
  export stage=$BATS_FILE_TMPDIR/stage prefix=$BATS_FILE_TMPDIR/stage/usr/local
  "$project/scripts/install-into" "$project/build" "$stage"
  local flags
  flags=$(PKG_CONFIG_PATH=$(dirname "$(find "$prefix" -name kv.pc)") \
    pkg-config --define-variable=prefix="$prefix" --cflags --libs kv)
  # Every released header must compile with the installed ones alone.
  {
    printf '#include "libkv/%s.h"\n' client/client_pool model/record model/report
    (cd "$project" && printf '#include "%s"\n' libkv/protocol/messages/*.h)
    cat "$project/tests/cluster/released_client.cc"
  } >"$BATS_FILE_TMPDIR/released.cc"
  # The command line is that of the released manual, whose standard the flags override.
  # shellcheck disable=SC2086 # The flags are several words.
  g++ -std=c++20 "$BATS_FILE_TMPDIR/released.cc" $flags -o "$BATS_FILE_TMPDIR/released"
  # The one-line examples in the comments of db.h must compile, too.
  {
    cat "$prefix/share/doc/kv/examples/client/main.cc"
    echo 'bool print(std::string_view, std::string_view) { return true; }'
    echo 'void examples(const kv::Db& db) {'
    sed -nE 's|^ *///   db\.|(void)db.|p; s|^ *///   ((auto )?mine = )|\1|p' "$prefix/include/kv/libkv/db/db.h" | grep .
    echo '}'
  } >"$BATS_FILE_TMPDIR/example.cc"
  # shellcheck disable=SC2086
  g++ -Wall -Wextra -Werror "$BATS_FILE_TMPDIR/example.cc" $flags -o "$BATS_FILE_TMPDIR/example"
  # shellcheck disable=SC2086
  sed -n '/^```cpp/,/^```$/ { /^```/d; p }' "$project/docs/client.md" |
    g++ -x c++ - -x none $flags -o "$BATS_FILE_TMPDIR/visits"
}

@test "the installed programs are stripped, and come with the manual, the docs and /etc/kv" {
  local file
  for file in "$prefix"/bin/kv-{get,fsck,node,redis}; do
    readelf --sections "$file" >sections
    refute grep -E '\.symtab|\.debug_' sections
  done
  readelf --sections "$(find "$prefix" -name libkv-client.a)" >sections
  refute grep '\.debug_' sections
  assert_dir_exists "$stage/etc/kv"
  assert_file_exists "$prefix/share/man/man7/kv.7"
}

@test "the paths and links in the installed docs lead to installed files" {
  local file
  cd "$prefix/share" || return
  grep -rhoE '/usr/(local/)?share/(doc/)?kv/[a-z/-]*\.[a-z]+' doc/kv kv man | sed "s|^|$stage|" >"$HOME/named"
  grep -hoE '\]\([^)#:]+[)#]' doc/kv/*.md | sed -E 's|^..(.*).$|doc/kv/\1|' >>"$HOME/named"
  grep -q operations.md "$HOME/named"
  while read -r file; do assert_exists "$file"; done < <(sort -u "$HOME/named")
}

@test "each command holds its own code, and not that of the commands that were compiled with it" {
  nm --demangle "$project/build/bin/kv-put" >symbols
  grep -q ' kv::run_put' symbols
  refute grep kv_get_main symbols
}

@test "the installed programs make a cluster, which a program that was built with pkg-config can use" {
  unset KV_BIN
  PATH=$prefix/bin:/usr/bin:/bin
  start_cluster 1
  assert_equal "$(readlink "/proc/$(kv-cluster pids | awk '$2 == "kv-node" { print $3 }')/exe")" "$prefix/bin/kv-node"
  assert_equal "$("$BATS_FILE_TMPDIR/example" greeting hello)" hello
  assert_equal "$(kv get greeting)" hello
  for _ in 1 2; do "$BATS_FILE_TMPDIR/released" "$KV_ENDPOINT"; done
  assert_equal "$(kv get visits)" $'one more\none more'
  kv keyspace create counters --kind cp
  assert_equal "$(for _ in 1 2; do "$BATS_FILE_TMPDIR/visits"; done)" $'1\n2'
}

@test "kv::Db brings no symbols of CLI11 or toml++ into a program, which may have other versions of them" {
  nm --demangle "$BATS_FILE_TMPDIR/example" >symbols
  grep -q ' kv::Db::open' symbols
  refute grep -E ' (CLI|toml)::' symbols
}
