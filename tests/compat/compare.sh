#!/usr/bin/env bash
# Compares what an SDK offers now, on stdin, with the list of each earlier release. The SDKs' check.sh calls it.
#
#   tests/compat/compare.sh NAME_OF_THE_LIST
#
# A line is an entry, or an entry with one trait: `Charter.can parameter user: position 1`. Every line has to stay. A
# trait that begins with `!` is a demand, such as a required parameter: it may go, and only a new entry may have a new
# one. If COMPAT_WRITE names a folder, this writes the list there instead.
set -euo pipefail
shopt -s failglob
list=${1:?needs the name of a list}
now=$(LC_ALL=C sort -u)

if [ -n "${COMPAT_WRITE:-}" ]; then
  echo "$now" >"$COMPAT_WRITE/$list"
  exit
fi

cd "$(dirname "$0")/../.."
status=0
for earlier in tests/compat/*/"$list"; do
  awk -F ': ' -v why="programs use it ($earlier)" '
    function report(fault) { print fault ": " why; is_broken = 1 }
    /^(#|$)/ { next }
    FILENAME != "-" { earlier[$0]; earlier_entries[$1]; next }
    { now[$0] }
    $2 ~ /^!/ && ($1 in earlier_entries) && !($0 in earlier) { report("`" $1 "` newly demands `" substr($2, 2) "`") }
    END {
      for (line in earlier) if (line !~ /: !/ && !(line in now)) report("`" line "` is gone")
      exit is_broken
    }' "$earlier" - <<<"$now" | sort >&2 || status=1
done
exit "$status"
