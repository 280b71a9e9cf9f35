#!/usr/bin/env bash
# Runs a fuzz target for some seconds. Further arguments go to libFuzzer.
# With the file of a finding in place of the seconds, it runs only that input.
set -euo pipefail
cd "$(dirname "$0")/../.."

export CHARTER_FUZZ_TARGET=$1
seconds_or_file=$2
shift 2
# It is make's here, but build scripts take it for a platform, and would run again when it changes.
unset TARGET
built=${CARGO_TARGET_DIR:-target}/fuzz
host=$(rustc --print host-tuple)

# libFuzzer is not in the workspace, which would compile it for every run of the tests. All else has the same versions.
cp Cargo.lock tests/fuzz/Cargo.lock
RUSTC_WRAPPER=$PWD/tests/fuzz/instrument.sh \
  cargo build --manifest-path tests/fuzz/Cargo.toml --target "$host" --target-dir "$built"
program=$built/$host/debug/charter-libfuzzer

# Without a sanitizer libFuzzer sees only memory that is used. This limit, in KiB, also ends a large allocation.
ulimit -d $((1024 * 1024))
limits=(-timeout=20 -rss_limit_mb=512)

if [ -f "$seconds_or_file" ]; then
  exec "$program" "${limits[@]}" "$@" "$seconds_or_file"
fi
export CHARTER_FUZZ_CORPUS=$built/corpus/$CHARTER_FUZZ_TARGET
mkdir -p "$built/findings"
exec "$program" "${limits[@]}" -max_total_time="$seconds_or_file" -print_final_stats=1 \
  -artifact_prefix="$built/findings/$CHARTER_FUZZ_TARGET-" "$@" "$CHARTER_FUZZ_CORPUS"
