#!/usr/bin/env bash
# Builds the actors in Rust whose components are committed. The same sources give the same bytes on every machine.
# Usage: guests.sh write TOOLCHAIN     formats the sources, and writes the committed files again
#        guests.sh check TOOLCHAIN     fails on the format, a lint, or a committed file that the sources don't give
set -euo pipefail
verb=${1:?write or check}
toolchain=$(realpath --canonicalize-missing "${2:?the folder of the toolchain}")
cd "$(dirname "$0")/../.."
guests=(crates/extensions/actors/tests/probe crates/extensions/actors/examples/counter)

# Runs in the folder of a guest, and leaves its component in the shared target folder.
build() {
  cargo fetch --quiet --locked
  # Panic messages name the files of dependencies, whose folder differs between machines.
  local flags=() sources
  for sources in "${CARGO_HOME:-$HOME/.cargo}"/registry/src/*; do flags+=("--remap-path-prefix=$sources=/deps"); done
  CARGO_ENCODED_RUSTFLAGS=$(IFS=$'\x1f' && echo "${flags[*]}")
  export CARGO_ENCODED_RUSTFLAGS
  if [ "$verb" = check ]; then
    cargo fmt --check
    cargo clippy --quiet --locked --release -- -D warnings
  else
    cargo fmt
  fi
  cargo build --quiet --locked --release
}

case $verb in
  write | check) ;;
  *) echo "guests.sh: '$verb' is not write or check" >&2; exit 2 ;;
esac

export PATH=$toolchain/bin:$PATH CARGO_TARGET_DIR=$PWD/target/guests CARGO_INCREMENTAL=0
for guest in "${guests[@]}"; do
  (cd "$guest" && build)
  built=$CARGO_TARGET_DIR/wasm32-unknown-unknown/release/$(basename "$guest").wasm
  if [ "$verb" = write ]; then
    install --mode 644 "$built" "$guest.wasm"
  elif ! cmp --silent "$built" "$guest.wasm"; then
    echo "$guest.wasm is outdated: run 'make guests'" >&2
    exit 1
  fi
done

# shellcheck disable=SC2016 # the backticks are Markdown's
if ! sed -n '/^```rust$/,/^```$/{//!p}' docs/deploys/writing-actors.md |
  diff - crates/extensions/actors/examples/counter/src/lib.rs; then
  echo "docs/deploys/writing-actors.md prints another counter than the example" >&2
  exit 1
fi
