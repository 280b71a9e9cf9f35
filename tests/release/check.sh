#!/usr/bin/env bash
# Runs the steps of the release check that have not yet passed on this commit. `make release-check` calls it.
#
#   tests/release/check.sh [PATTERN...]   runs the remaining steps, or only those that match a pattern such as 'fuzz-*'
#   tests/release/check.sh --status       runs nothing, and says what has passed on which commit
#
# It exits with 0 only if every step has passed on this commit. The records and logs are in target/release-check/COMMIT.
set -euo pipefail
cd "$(dirname "$0")/../.."

RECORDS=target/release-check
YEAR_SEEDS=10
FAULT_PORTIONS=5
ROUNDS_PER_PORTION=40
FUZZ_SECONDS=600

# Prints a line for each step: its name, and its arguments for make. Later steps use the programs that `compat` builds.
list_steps() {
  local name seed store
  awk -F '"' '
    /^name = / { names[++count] = $2 }
    /^kind = "long"/ { is_long[count] = 1 }
    END { for (number = 1; number <= count; number++) if (!is_long[number]) print names[number] }
  ' tests/suites.toml | sed 's/.*/suite-& test SUITE=& CHARTER_TEST_FULL=1/'
  for name in compat firefox oldest-rust generated-clients rolling-upgrade; do echo "$name $name"; done
  for seed in $(seq $YEAR_SEEDS); do echo "year-$seed year SEED=$seed"; done
  for seed in $(seq $FAULT_PORTIONS); do
    for store in sqlite postgres; do
      echo "faults-$store-$seed faults STORE=$store SEED=$seed ROUNDS=$ROUNDS_PER_PORTION"
    done
  done
  sed -n "s/.*name: \"\([^\"]*\)\".*/fuzz-\1 fuzz TARGET=\1 SECONDS=$FUZZ_SECONDS/p" crates/dev/fuzz/src/lib.rs
}

is_unchanged() {
  local changes
  changes=$(git status --porcelain --untracked-files=normal) || return 1
  [ -z "$changes" ] && [ "$(git rev-parse HEAD)" = "$commit" ]
}

require_unchanged() { # consequence
  is_unchanged && return
  echo "The checkout differs from the commit ${commit:0:8}, so $1. Commit or remove the changes, and start again." >&2
  exit 2
}

is_selected() { # name
  local pattern
  for pattern in "${patterns[@]}"; do
    # shellcheck disable=SC2053 # the right side is a pattern
    [[ $1 != $pattern ]] || return 0
  done
  return 1
}

# A suite passes although a missing tool has made it skip tests. So the step's record names those tools.
missing_tools_of() { # name
  local records=target/test-run/${1#suite-}/records
  [[ $1 == suite-* && -f $records ]] || return 0
  awk -F '\t' '$1 == "skipped" { print $4 }' "$records" | sort -u | paste -s -d ' ' -
}

run_step() { # name, arguments of make
  local name=$1 record=$RECORDS/$commit/$1 status=0
  shift
  require_unchanged "no step can count"
  printf '\n== %s: make %s\n' "$name" "$*"
  make --no-print-directory "$@" </dev/null 2>&1 | tee "$record.log" || status=$?
  require_unchanged "the step $name does not count"
  if [ "$status" = 0 ]; then
    missing_tools_of "$name" >"$record.new"
    mv "$record.new" "$record.passed"
  else
    mv "$record.log" "$record.failed.log"
  fi
}

# Prints the commit on which a step has passed most recently, if there is one.
last_commit_of() { # name
  local record newest=
  for record in "$RECORDS"/*/"$1.passed"; do
    if [ -f "$record" ] && [[ -z $newest || $record -nt $newest ]]; then newest=$record; fi
  done
  newest=${newest#"$RECORDS"/}
  echo "${newest:0:8}"
}

describe_step() { # name
  local record=$RECORDS/$commit/$1 notes='' state=remains tools other
  if [ -f "$record.passed" ]; then
    state=passed
    tools=$(<"$record.passed")
    [ -z "$tools" ] || notes+="; NOT TESTED without $tools"
    [ ! -f "$record.failed.log" ] || notes+="; an earlier run FAILED, see $record.failed.log"
  else
    [ ! -f "$record.failed.log" ] || { state=FAILED; notes+="; see $record.failed.log"; }
    other=$(last_commit_of "$1")
    [ -z "$other" ] || notes+="; passed on $other, which does not count"
  fi
  printf '%-8s %s%s\n' "$state" "$1" "$notes"
}

# Succeeds only if every step has passed.
report() {
  local step passed=0
  printf '\n== The release check of the commit %s\n' "${commit:0:8}"
  for step in "${steps[@]}"; do
    describe_step "${step%% *}"
    [ ! -f "$RECORDS/$commit/${step%% *}.passed" ] || passed=$((passed + 1))
  done
  echo "$passed of ${#steps[@]} steps have passed on ${commit:0:8}."
  require_unchanged "these results don't hold for it"
  [ "$passed" = ${#steps[@]} ]
}

commit=$(git rev-parse HEAD)
listed=$(list_steps)
mapfile -t steps <<<"$listed"
patterns=("${@:-*}")
if [ "${1:-}" != --status ]; then
  # A variable that selects some tests must not narrow a step that then counts as passed.
  unset MAKEFLAGS MFLAGS FAULTS FILTER TESTS OLD_PROGRAM
  # The report fails while steps remain, which must not replace the exit code of an interruption.
  trap 'report || true; exit 130' INT TERM HUP
  mkdir -p "$RECORDS/$commit"
  for step in "${steps[@]}"; do
    read -r -a words <<<"$step"
    if is_selected "${words[0]}" && [ ! -f "$RECORDS/$commit/${words[0]}.passed" ]; then run_step "${words[@]}"; fi
  done
fi
report
