#!/usr/bin/env bash
# Wraps rustc, and lets libFuzzer see the branches and comparisons of our crates and of the parsers below them.
# Instrumenting every dependency would slow both the build and each execution.
set -euo pipefail

case "${CARGO_CRATE_NAME:-}" in
  charter_* | bincode | csv | granit_parser | serde_json | serde_norway | unsafe_libyaml_norway | wasmparser)
    # Build scripts are compiled without `--target`, and run without libFuzzer.
    if [[ " $* " == *" --target "* ]]; then
      exec "$@" -Cpasses=sancov-module -Cllvm-args=-sanitizer-coverage-{level=4,inline-8bit-counters,pc-table,trace-compares}
    fi
    ;;
esac
exec "$@"
