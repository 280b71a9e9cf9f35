#!/usr/bin/env bash
# Builds programs of the previous release from the history of the clone, unless target/earlier/COMMIT has them.
# Usage: tests/compat/build.sh PROGRAM...
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=tests/compat/previous-release.sh
source tests/compat/previous-release.sh

folder=$PWD/target/earlier/$previous
missing=()
for program in "$@"; do
  [ -x "$folder/$program" ] || missing+=("$program")
done
[ ${#missing[@]} -gt 0 ] || exit 0

mkdir -p "$folder/source"
git archive "$previous" | tar -x -C "$folder/source"
cargo_options=(--locked --config "$PWD/tests/compat/build.toml" --profile earlier --target-dir "$folder/build")
(cd "$folder/source" && cargo build "${cargo_options[@]}" "${missing[@]/#/--bin=}")
for program in "${missing[@]}"; do cp "$folder/build/earlier/$program" "$folder"; done
rm -r "$folder/source"
