#!/usr/bin/env bats
# Which linters run, and which files clang-tidy gets, with mock linters in a small repository.

load setup

setup() {
  cd "$BATS_TEST_TMPDIR" || return 1
  mkdir -p mocks tree/{scripts,tests,bin,daemons,examples,libkv}
  cp "$project/scripts/lib.sh" tree/scripts
  export XDG_CACHE_HOME=$PWD/cache
  cp "$project"/tests/{lint_test,tidy_test,linters.sh} tree/tests
  # A mock linter finds fault with each file that has the word "fault".
  cat >mocks/clang-format <<'END'
#!/bin/sh
[ "$1" != --version ] || exec echo "Debian clang version ${VERSION:-14.0.6}"
for file; do :; done
! grep fault "$file"
END
  sed s/14.0.6/22.1.8/ mocks/clang-format >mocks/clang-tidy-22
  cat >mocks/meson <<'END'
#!/bin/sh
mkdir -p build-tidy
printf '"../%s"\n' libkv/*.cc tests/kit.cc >build-tidy/compile_commands.json
END
  chmod +x mocks/*
  PATH=$PWD/mocks:$PATH
  unset CI
  cd tree || return 1
}

commit() {
  git add libkv
  git commit --quiet --message change
}

make_history() {
  command -v git >/dev/null || skip 'git is not installed'
  git init --quiet
  git config user.name test
  git config user.email test@localhost
  touch .clang-tidy
  echo 'an old fault' >libkv/old.cc
  echo '#include "libkv/outer.h"' >libkv/user.cc
  echo '#include "libkv/inner.h"' >libkv/outer.h
  touch libkv/{inner.h,edited.cc,removed.cc}
  commit
  tests/tidy_test --mark --since HEAD
}

@test "a linter of another version is skipped with a note, but not in CI" {
  echo fault >libkv/a.cc
  assert_exit 1 tests/lint_test clang-format
  VERSION=19.1.7 assert_exit 77 tests/lint_test clang-format
  assert_equal "$(<out)" "clang-format has version 19.1.7, and the project's is 14"
  VERSION=140.1 assert_exit 77 tests/lint_test clang-format
  CI=true VERSION=19.1.7 assert_exit 1 tests/lint_test clang-format
  VERSION=19.1.7 assert_exit 0 tests/tidy_test
  grep -q '# SKIP clang-tidy-22 has version 19.1.7' out
}

@test "clang-tidy gets every file with new code since the marked commit, and a user of each changed header" {
  make_history
  assert_exit 0 tests/tidy_test
  grep -qx 'ok 1 - no compiled file has changed' out
  echo '// new' >libkv/inner.h
  echo '// new' >libkv/committed.cc
  rm libkv/removed.cc
  echo '#include <string>' >>libkv/old.cc
  commit
  echo '// edited' >libkv/edited.cc
  echo '// untracked' >libkv/untracked.cc
  assert_exit 0 tests/tidy_test
  assert_equal "$(sed -n 's|^ok .* libkv/||p' out | sort | paste -sd ' ')" 'committed.cc edited.cc untracked.cc user.cc'
}

@test "a commit is marked only if its files are committed and clean, and no commit is added" {
  make_history
  echo fault >libkv/edited.cc
  assert_exit 2 tests/tidy_test --mark
  commit
  assert_exit 1 tests/tidy_test --mark
  CI=true assert_exit 1 tests/tidy_test
  grep -qx 'not ok 1 - libkv/edited.cc' out
  echo clean >libkv/edited.cc
  commit
  assert_exit 0 tests/tidy_test --mark
  assert_equal "$(git rev-list --count HEAD)" 3
  rm -rf "$XDG_CACHE_HOME"
  CI=true assert_exit 0 tests/tidy_test
  grep -qx 'ok 1 - no compiled file has changed' out
  # The mark does not vouch for other content.
  echo 'another fault' >libkv/edited.cc
  git commit --quiet --all --amend --no-edit
  CI=true assert_exit 1 tests/tidy_test
}

@test "a contributor lints only the own changes, and each once, while CI lints all since the mark" {
  make_history
  echo fault >libkv/edited.cc
  commit
  git update-ref refs/remotes/origin/main HEAD
  assert_exit 2 tests/tidy_test --mark
  echo '// mine' >libkv/inner.h
  commit
  assert_exit 0 tests/tidy_test
  assert_equal "$(<out)" $'1..1\nok 1 - libkv/user.cc'
  assert_exit 0 tests/tidy_test
  grep -qx 'ok 1 - no compiled file has changed' out
  CI=true assert_exit 1 tests/tidy_test
}

@test "without a marked commit clang-tidy is skipped, and CI fails" {
  make_history
  git commit --quiet --amend --message unmarked
  assert_exit 0 tests/tidy_test
  grep -q '# SKIP the history lacks' out
  CI=true assert_exit 1 tests/tidy_test
}
