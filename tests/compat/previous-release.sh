# shellcheck shell=bash
# Sets `previous` to the commit of the previous release. The scripts beside this file read it in the checkout's root.

previous=$(<tests/compat/previous-release)
if ! git cat-file -e "$previous^{commit}"; then
  echo "This clone lacks the previous release, $previous: run 'git fetch --unshallow'" >&2
  exit 1
fi
