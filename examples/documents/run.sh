#!/usr/bin/env bash
# Installs the SDK and the example's libraries into target/example, and starts the example. Usage: run.sh [--port PORT]
set -euo pipefail
cd "$(dirname "$0")/../.."
[ -x target/example/bin/pip ] || python3 -m venv target/example
target/example/bin/pip install --quiet --disable-pip-version-check ./sdks/python \
  --requirement examples/documents/requirements.txt
exec target/example/bin/python examples/documents/demo.py "$@"
