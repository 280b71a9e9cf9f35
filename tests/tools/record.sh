#!/usr/bin/env bash
# Runs a test or a step, and appends a line on it to the file $CHARTER_TEST_RECORDS, if that is set. The line has, with
# tabs between them: passed, failed or skipped; seconds; processor seconds; the missing tool; the name.
# Usage: record.sh --step NAME COMMAND...   or, as nextest runs it: record.sh PROGRAM --exact TEST ...
#
# A test that asks for a tool which can't be had (`charter_test_services::Tool::require`) writes the tool's name to the
# file $CHARTER_TEST_LACKS and fails. Where records are kept it then counts as skipped, and the report lists it.
#
# Without a terminal, as in CI, a step's output is also kept beside the records. The report takes the names of failed
# tests from there.
set -u
# shellcheck source=tests/tools/environment.sh
source "${BASH_SOURCE[0]%/*}/environment.sh"
step=
if [ "$1" = --step ]; then
  step=$2
  name="step $2"
  shift 2
else
  name="$NEXTEST_BINARY_ID $NEXTEST_TEST_NAME"
fi
[ -n "${CHARTER_TEST_RECORDS:-}" ] || exec "$@"

# Runs a command, and copies its output to the step's log.
# shellcheck disable=SC2317 # it is called through "$@"
with_log() {
  local log=$CHARTER_TEST_RECORDS.$step.log status _
  "$@" > >(tee "$log"; : >"$log.done") 2>&1
  status=$?
  # Wait at most five seconds for the copy, because a server that the step left behind keeps the output open.
  for _ in {1..100}; do
    [ ! -e "$log.done" ] || break
    sleep 0.05
  done
  rm -f "$log.done"
  return "$status"
}
if [ -n "$step" ] && [ ! -t 1 ]; then set -- with_log "$@"; fi

notes=$CHARTER_TEST_RECORDS.$$
export CHARTER_TEST_LACKS=$notes.lacks
TIMEFORMAT='%R %U %S'
{ time "$@" 2>&3 3>&-; } 3>&2 2>"$notes.times"
status=$?
# The shell also reports there a signal that ended the command.
while read -r first second third; do
  seconds=$first user=$second system=$third
done <"$notes.times"

outcome=passed
tool=
if [ "$status" != 0 ] && [ -s "$CHARTER_TEST_LACKS" ]; then
  read -r tool <"$CHARTER_TEST_LACKS"
  outcome=skipped
  status=0
elif [ "$status" != 0 ]; then
  outcome=failed
fi
rm -f "$notes.times" "$CHARTER_TEST_LACKS"
milliseconds=$((10#${user//[.,]/} + 10#${system//[.,]/}))
printf '%s\t%s\t%d.%03d\t%s\t%s\n' "$outcome" "${seconds/,/.}" $((milliseconds / 1000)) $((milliseconds % 1000)) \
  "$tool" "$name" >>"$CHARTER_TEST_RECORDS"
exit "$status"
