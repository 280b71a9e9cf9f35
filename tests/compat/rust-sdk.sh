#!/usr/bin/env bash
# Runs the tests that earlier releases had for the Rust SDK, with today's SDK and server.
# `make sdk-compat-rust` calls it with cargo's options for the tests' build. The sources come from the clone's history.
#
# Cargo would compile most crates again for a package outside the workspace. So the sources are copied into today's
# package, where cargo finds them as a further test program, and are removed afterwards.
set -euo pipefail
cd "$(dirname "$0")/../.."

tests=crates/sdk/client/tests/earlier
trap 'rm -rf "$tests"' EXIT

for release in 5e98c12 c6ca00b 50fa33d3 2c177776; do
  git cat-file -e "$release^{commit}" || { echo "This clone lacks $release: run 'git fetch --unshallow'" >&2; exit 1; }
  echo "The Rust tests of $release, with today's SDK:"
  left_out=()
  if [ "$release" = 50fa33d3 ]; then
    left_out=(--skip containers::filter_that_does_not_fit_the_table_is_refused)
    echo "Left out: ${left_out[1]}. A key that no row can have failed the whole list, and is now left out."
  fi
  rm -rf "$tests"
  mkdir "$tests"
  # The files get the present time, so that cargo does not take another release's build for current.
  git archive "$release:crates/sdk/client/tests/client" | tar -x --touch -C "$tests"
  # This file starts a server from crates that are not promised, and has no test.
  cp crates/sdk/client/tests/client/server.rs "$tests"
  # A test compares the README's example with its own source, so it needs the README of its release.
  git show "$release:crates/sdk/client/README.md" >"$tests/README.txt"
  sed -i.before 's|"../../README.md"|"README.txt"|' "$tests"/*.rs
  cargo test --quiet "$@" --test earlier -- "${left_out[@]}"
done
