#!/usr/bin/env bash
# Compares what an SDK offers now, on stdin, with its list in tests/compat/offered. The SDKs' check.sh calls it.
#
#   tests/compat/compare.sh NAME_OF_THE_LIST
#
# A line is an entry, or an entry with one trait: `Charter.can parameter user: position 1`. Every line has to stay. A
# trait that begins with `!` is a demand, such as a required parameter: it may go, and only a new entry may have a new
# one. With COMPAT_WRITE=1, what the SDK offers is then added to the list.
set -euo pipefail
list=tests/compat/offered/${1:?needs the name of a list}
now=$(LC_ALL=C sort -u)

cd "$(dirname "$0")/../.."
awk -F ': ' -v why="programs use it ($list)" '
  function report(fault) { print fault ": " why; is_broken = 1 }
  /^(#|$)/ { next }
  FILENAME != "-" { earlier[$0]; earlier_entries[$1]; next }
  { now[$0] }
  $2 ~ /^!/ && ($1 in earlier_entries) && !($0 in earlier) { report("`" $1 "` newly demands `" substr($2, 2) "`") }
  END {
    for (line in earlier) if (line !~ /: !/ && !(line in now)) report("`" line "` is gone")
    exit is_broken
  }' "$list" - <<<"$now" | sort >&2

# Nothing is broken, so the SDK has every offer of the list and no further demand. Its lines are the merged list.
if [ "${COMPAT_WRITE:-}" = 1 ]; then
  echo "$now" >"$list"
fi
