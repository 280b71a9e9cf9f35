# shellcheck shell=bash
# Lets a shell find what `make setup` has installed: source tests/tools/environment.sh

charter_checkout=$(cd "${BASH_SOURCE[0]%/*}/../.." && pwd)
if [[ $PATH != "$charter_checkout"/target/tools/bin:* ]]; then
  export PATH=$charter_checkout/target/tools/bin:$PATH:/usr/sbin:/sbin:/usr/games
fi
if [ -z "${CHARTER_VECTORS:-}" ] && [ -d "$charter_checkout/../shared/vectors" ]; then
  export CHARTER_VECTORS=$charter_checkout/../shared/vectors
fi
