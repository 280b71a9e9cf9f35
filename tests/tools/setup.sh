#!/usr/bin/env bash
# Puts the tools of tools.sh that this machine lacks into target/tools, without root. Their programs are then in
# target/tools/bin. For each tool that can't be had, a file in target/tools/missing says why, and how to get it.
# Usage: setup.sh                         the tools of all suites; one that can't be had is no error
#        setup.sh TOOL...                 these tools, which have to be there afterwards
#        setup.sh --if-possible TOOL...   these tools; one that can't be had is no error
set -euo pipefail
cd "$(dirname "$0")/../.."
checkout=$PWD
tools=$checkout/target/tools
# Some tests run tools as another user.
umask 022
mkdir -p "$tools"/{bin,logs,missing}
rm -f "$tools"/apt/*/updated
# shellcheck source=tests/tools/environment.sh
source tests/tools/environment.sh

names=()
hints=()
inputs=()
tool() {
  names+=("$1")
  hints+=("$2")
  inputs+=("${*:3}")
}
on_demand=()
tool_on_demand() {
  tool "$@"
  on_demand+=("$1")
}
# shellcheck source=tests/tools/sources.sh
source tests/tools/sources.sh
# shellcheck source=tests/tools/tools.sh
source tests/tools/tools.sh

remove_tool() {
  local launcher
  for launcher in "$tools"/bin/*; do
    if grep -qsxF "# of the tool in $folder" "$launcher"; then rm "$launcher"; fi
  done
  rm -rf "$folder"
  hash -r
}

# Prints what an installed tool depends on. Launchers contain the path of the checkout.
recipe() { # name, files
  local files
  read -ra files <<<"$2"
  { echo "$checkout"; declare -f "install_$1" expose_as; cat /dev/null "${files[@]}"; } | cksum
}

# Sets `problem` to why the tool can't be had, or to nothing.
provide() { # name, files
  local log=$tools/logs/$1.log began=$SECONDS status
  folder=$tools/$1
  problem=
  if [ -d "$folder" ] && [ "$(cat "$folder/.recipe" 2>/dev/null)" != "$(recipe "$@")" ]; then remove_tool; fi
  if "works_$1" >"$log" 2>&1; then return; fi
  if ! declare -F "install_$1" >/dev/null; then
    problem='not available here'
    return
  fi
  remove_tool
  mkdir "$folder"
  # Inside a condition, the shell would go on after a command that fails.
  set +e
  (set -e; cd "$folder"; "install_$1") >"$log" 2>&1 </dev/null
  status=$?
  set -e
  hash -r
  if [ "$status" = 0 ] && "works_$1" >>"$log" 2>&1; then
    recipe "$@" >"$folder/.recipe"
    echo "set up $1 in $((SECONDS - began)) s"
  else
    problem="not installed, see ${log#"$checkout"/}"
    remove_tool
  fi
}

are_required=true
if [ "${1:-}" = --if-possible ]; then
  are_required=false
  shift
  [ $# != 0 ] || exit 0
fi
for wanted in "$@"; do
  [[ " ${names[*]} " == *" $wanted "* ]] || { echo "'$wanted' is not in tests/tools/tools.sh" >&2; exit 2; }
done
is_complete=true
for index in "${!names[@]}"; do
  name=${names[index]}
  [[ $# = 0 || " $* " == *" $name "* ]] || continue
  [[ $# != 0 || " ${on_demand[*]} " != *" $name "* ]] || continue
  provide "$name" "${inputs[index]}"
  rm -f "$tools/missing/$name"
  if [ -n "$problem" ]; then
    echo "${hints[index]} ($problem)" >"$tools/missing/$name"
    echo "$name is missing: ${hints[index]} ($problem)" >&2
    is_complete=false
  fi
done
# The installed files are hard links or copies.
rm -rf "$tools/conda" "$tools/npm" "$tools/apt"
[ $# = 0 ] || ! $are_required || $is_complete
