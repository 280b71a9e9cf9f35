#!/usr/bin/env bash
# Tests check.sh in a temporary repository. It has the real lists of suites and fuzz targets, and a Makefile that only
# notes its calls.
set -euo pipefail
checkout=$(cd "$(dirname "$0")/../.." && pwd)
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
mkdir "$scratch/repository"
cd "$scratch/repository"
export GIT_CONFIG_GLOBAL=/dev/null GIT_CONFIG_NOSYSTEM=1
# `make test SUITE=release-steps` exports its variable, which the Makefile below would note with every call.
unset SUITE TARGET

commit() {
  git add --all
  git -c user.name=Test -c user.email=test@example.org commit --quiet --allow-empty --message Change
}

# Runs the check, which must end with the exit code. It gets a process group, which a step can interrupt.
check() { # exit code, arguments
  local status=0
  : >../calls
  set -m
  tests/release/check.sh "${@:2}" >../output 2>&1 &
  set +m
  wait $! || status=$?
  [ "$status" = "$1" ] || fail "the exit code is $status instead of $1"
}

fail() {
  cat ../output
  echo "FAILED in line ${BASH_LINENO[-2]}: $1" >&2
  exit 1
}

says() { grep -q -e "$1" ../output || fail "the output lacks '$1'"; }
called() { [ "$(paste -s -d , ../calls)" = "$1" ] || fail "the calls were '$(paste -s -d , ../calls)'"; }
during_firefox() { echo "$1" >../firefox; }

git init --quiet
for file in tests/release/check.sh tests/suites.toml crates/dev/fuzz/src/lib.rs; do
  mkdir -p "${file%/*}"
  cp "$checkout/$file" "$file"
done
echo /target >.gitignore
# shellcheck disable=SC2016 # these are variables of make
printf '%%:\n\t@echo $@ $(SUITE) $(TARGET) $(FAULTS) >>../calls; [ ! -f ../$@ ] || . ../$@\n' >Makefile
commit
first=$(git rev-parse --short=8 HEAD)

# An interrupted step runs again, and the steps before it don't.
during_firefox 'kill -TERM 0'
check 130 suite-basic 'comp*' firefox fuzz-acl
called 'test basic,compat,firefox'
says '^remains  firefox$'

# A failure does not stop the later steps.
during_firefox 'exit 1'
check 1 suite-basic 'comp*' firefox fuzz-acl
called 'firefox,fuzz acl'
says '^FAILED   firefox'

# A step does not count if the checkout changes meanwhile, and no step starts in a changed checkout.
during_firefox 'touch edited'
check 2 firefox
check 2
called ''
rm edited ../firefox
check 1 --status
called ''
says '^FAILED   firefox'

# Variables narrow no step. Skipped tests and earlier failures stay in the report.
FAULTS=Kill check 1 faults-sqlite-1
called faults
mkdir -p target/test-run/browser
printf 'skipped\t0\t0\tchromium\tstep browser\n' >target/test-run/browser/records
check 0
says '^passed   suite-browser; NOT TESTED without chromium$'
says '^passed   firefox; an earlier run FAILED'
check 0
called ''

# A finished check holds neither for an edited checkout nor for the next commit.
touch edited
check 2 --status
commit
check 1 suite-basic
called 'test basic'
says "^remains  firefox; passed on $first, which does not count$"
says '^1 of '
echo "The release check continues, and counts only the steps of its commit."
