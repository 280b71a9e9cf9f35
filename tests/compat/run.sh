#!/usr/bin/env bash
# Runs the previous release's follower, agent, modules, runtimes and actor node with this server.
# `make compat` calls it.
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=tests/compat/previous-release.sh
source tests/compat/previous-release.sh

programs=(charter charter-{agent,actors} charter-module-{acl,minetest} charter-runtime-{acl,actors,minetest})
tests='binary_id(charter-cli::cli) & test(/^follow::/)'
tests+=' | binary_id(charter-tests::system) & test(/^(modules::minetest|actors::agent)::/)'
tests+=' | test(/^modules::agents::runtime::(every_route|game_runs|node_keeps)/)'
tests+=' | test(=actors::every_case_holds_on_a_folder)'
tests+=' | test(=upgrade::features::agent_connects_with_its_folder_and_modules_keep_their_data)'

tests/compat/build.sh "${programs[@]}"
scripts=$(mktemp -d)
trap 'rm -rf "$scripts"' EXIT

# The tests get each program behind a script that leaves a mark. So a test that takes this build's program in its place
# can't pass unnoticed.
for program in "${programs[@]}"; do
  built=$PWD/target/earlier/$previous/$program
  printf '#!/bin/bash\n: >%q\nexec %q "$@"\n' "$scripts/ran-$program" "$built" >"$scripts/$program"
  chmod 755 "$scripts/$program"
done
CHARTER_EARLIER=$scripts make --no-print-directory --silent tests FILTER="$tests"
for program in "${programs[@]}"; do
  [ -e "$scripts/ran-$program" ] || { echo "no test ran $program of $previous" >&2; exit 1; }
done
echo "These programs of $previous work with this server: ${programs[*]}"
