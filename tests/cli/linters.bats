#!/usr/bin/env bats
# Which linters run, and which files clang-tidy gets, with mock linters in a small repository.

load setup

setup() {
  cd "$BATS_TEST_TMPDIR" || return 1
  mkdir -p mocks tree/{scripts,tests,bin,daemons,examples,libkv}
  cp "$project/scripts/lib.sh" tree/scripts
  cp "$project"/tests/{lint_test,tidy_test,linters.sh} tree/tests
  # A mock linter finds fault with each file that has the word "fault".
  cat >mocks/clang-format <<'END'
#!/bin/sh
[ "$1" != --version ] || exec echo "Debian clang version ${VERSION:-14.0.6}"
for file; do :; done
! grep fault "$file"
END
  cp mocks/clang-format mocks/clang-tidy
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
  git -c user.name=test -c user.email=test@localhost commit --quiet --message change
}

make_history() {
  command -v git >/dev/null || skip 'git is not installed'
  git init --quiet
  echo 'an old fault' >libkv/old.cc
  echo '#include "libkv/outer.h"' >libkv/user.cc
  echo '#include "libkv/inner.h"' >libkv/outer.h
  touch libkv/{inner.h,edited.cc,removed.cc}
  commit
  git rev-parse HEAD >tests/tidy_commit
}

@test "a linter of another version is skipped with a note, but not in CI" {
  echo fault >libkv/a.cc
  assert_exit 1 tests/lint_test clang-format
  VERSION=19.1.7 assert_exit 77 tests/lint_test clang-format
  assert_equal "$(<out)" "clang-format has version 19.1.7, and the project's is 14"
  VERSION=140.1 assert_exit 77 tests/lint_test clang-format
  CI=true VERSION=19.1.7 assert_exit 1 tests/lint_test clang-format
  VERSION=19.1.7 assert_exit 0 tests/tidy_test
  grep -q '# SKIP clang-tidy has version 19.1.7' out
}

@test "clang-tidy gets every file that changed since the recorded commit, and a user of each changed header" {
  make_history
  assert_exit 0 tests/tidy_test
  grep -qx 'ok 1 - no compiled file has changed' out
  echo '// new' >libkv/inner.h
  echo '// new' >libkv/committed.cc
  rm libkv/removed.cc
  commit
  echo '// edited' >libkv/edited.cc
  echo '// untracked' >libkv/untracked.cc
  assert_exit 0 tests/tidy_test
  assert_equal "$(sed -n 's|^ok .* libkv/||p' out | sort | paste -sd ' ')" 'committed.cc edited.cc untracked.cc user.cc'
}

@test "the recorded commit moves forward only if the files are committed and clean" {
  make_history
  cp tests/tidy_commit before
  echo fault >libkv/edited.cc
  assert_exit 2 tests/tidy_test --advance
  commit
  assert_exit 1 tests/tidy_test --advance
  grep -qx 'not ok 1 - libkv/edited.cc' out
  cmp before tests/tidy_commit
  echo clean >libkv/edited.cc
  commit
  assert_exit 0 tests/tidy_test --advance
  assert_equal "$(cut -d ' ' -f 1 tests/tidy_commit)" "$(git rev-parse HEAD)"
  # Without the commit, the record still vouches for the same files, and for no others.
  sed -i "s/^[^ ]*/$(printf %040d 1)/" tests/tidy_commit
  CI=true assert_exit 0 tests/tidy_test
  echo changed >libkv/edited.cc
  commit
  CI=true assert_exit 1 tests/tidy_test
}

@test "without the recorded commit clang-tidy is skipped, and CI fails" {
  make_history
  printf '%040d\n' 1 >tests/tidy_commit
  assert_exit 0 tests/tidy_test
  grep -q '# SKIP the history lacks' out
  CI=true assert_exit 1 tests/tidy_test
}
