#!/usr/bin/env bash
# Runs the programs of earlier builds against the server of this one. `make compat` calls it.
#
#   tests/compat/run.sh [COMMIT...]
#   tests/compat/run.sh --build COMMIT    only builds the program `charter`
#
# Programs that are not in target/earlier/COMMIT are built from the history of the clone.
set -euo pipefail
cd "$(dirname "$0")/../.."

# All releases are built here, so that they share the dependencies that they have in common. You may delete the folder.
SHARED_BUILD=$PWD/target/earlier/build

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

# They run the agent, the modules, the runtimes and the actor node.
tests_of_companions=' | binary_id(charter-tests::system) & test(/^(modules::minetest|actors::agent)::/)'
tests_of_companions+=' | test(/^modules::agents::runtime::(every_route|game_runs|node_keeps)/)'
tests_of_companions+=' | test(=actors::every_case_holds_on_a_folder)'

# Sets `programs` to those of a commit that have to run, and `tests` to the tests that run them.
choose() {
  case $1 in
    90bed61)
      programs=(charter)
      tests='binary_id(charter-cli::cli) & test(/^(compat::output|follow)::/)'
      ;;
    7371cec)
      programs=(charter charter-{agent,actors} charter-module-{acl,minetest} charter-runtime-{acl,actors,minetest})
      tests='binary_id(charter-cli::cli) & test(/^(compat::(output|features|deploys)|follow)::/)'
      tests+=$tests_of_companions
      ;;
    5e98c12)
      programs=(charter charter-{agent,actors} charter-module-{acl,minetest} charter-runtime-{acl,actors,minetest})
      tests='binary_id(charter-cli::cli) & test(/^(compat::(output|features|deploys|oversight)|follow)::/)'
      tests+=$tests_of_companions
      ;;
    c6ca00b | 50fa33d3 | 2c177776)
      programs=(charter charter-{agent,actors} charter-module-{acl,minetest} charter-runtime-{acl,actors,minetest})
      tests='binary_id(charter-cli::cli) & test(/^(compat::(output|features|deploys|oversight|delegation)|follow)::/)'
      tests+=$tests_of_companions
      ;;
    *)
      echo "no compatibility is promised with '$1'" >&2
      exit 2
      ;;
  esac
}

build_if_missing() {
  local commit=$1 folder=$2 program missing=()
  for program in "${programs[@]}"; do
    [ -x "$folder/$program" ] || missing+=("$program")
  done
  [ ${#missing[@]} -gt 0 ] || return 0
  git cat-file -e "$commit^{commit}" || {
    echo "$folder lacks ${missing[*]}, and this clone lacks $commit: run 'git fetch --unshallow'" >&2
    exit 1
  }
  mkdir -p "$folder/source"
  # The files get the present time. Cargo could otherwise take another release's build of a crate for current.
  git archive "$commit" | tar -x --touch -C "$folder/source"
  local cargo_options=(--locked --config "$PWD/tests/compat/build.toml" --profile earlier --target-dir "$SHARED_BUILD")
  (cd "$folder/source" && cargo build "${cargo_options[@]}" "${missing[@]/#/--bin=}")
  for program in "${missing[@]}"; do cp "$SHARED_BUILD/earlier/$program" "$folder"; done
  rm -r "$folder/source"
}

# Copies the lists of what a release offered by itself. Today's lists also have what later releases added.
copy_lists() { # commit, folder
  local lists=$1:tests/compat/offered
  # Up to 0.5.0, each release had its own folder of lists.
  case $1 in
    90bed61 | 7371cec | 5e98c12 | c6ca00b) lists=50fa33d3:tests/compat/$1 ;;
    50fa33d3) lists=50fa33d3:tests/compat/9ddbd2c ;;
  esac
  mkdir "$2"
  git archive "$lists" | tar -x -C "$2"
}

# The tests get each program behind a script that leaves a mark. So a test that takes this build's program in its place
# can't pass unnoticed.
run_tests() {
  local commit=$1 folder=$2 program scripts=$scratch/$1
  mkdir "$scripts"
  copy_lists "$commit" "$scripts/offered"
  for program in "${programs[@]}"; do
    printf '#!/bin/bash\n: >%q\nexec %q "$@"\n' "$scripts/ran-$program" "$folder/$program" >"$scripts/$program"
    chmod 755 "$scripts/$program"
  done
  CHARTER_EARLIER=$scripts make --no-print-directory --silent tests FILTER="$tests"
  for program in "${programs[@]}"; do
    [ -e "$scripts/ran-$program" ] || { echo "no test ran $program of $commit" >&2; exit 1; }
  done
  echo "$commit works with this server: ${programs[*]}"
}

if [ "${1:-}" = --build ]; then
  programs=(charter)
  build_if_missing "$2" "$PWD/target/earlier/$2"
  exit
fi
[ $# -gt 0 ] || set -- 90bed61 7371cec 5e98c12 c6ca00b 50fa33d3 2c177776
for commit in "$@"; do
  choose "$commit"
  build_if_missing "$commit" "$PWD/target/earlier/$commit"
  run_tests "$commit" "$PWD/target/earlier/$commit"
done
