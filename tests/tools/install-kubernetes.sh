#!/usr/bin/env bash
# Puts the programs of the tests of Kubernetes and Traefik into FOLDER/bin. It needs micromamba, and apt on Debian.
# Usage: install-kubernetes.sh FOLDER
set -euo pipefail
mkdir -p "$1"
folder=$(cd "$1" && pwd)
command -v micromamba >/dev/null || { echo "micromamba is missing: its manual says how to install it" >&2; exit 1; }
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

micromamba create --yes --quiet --root-prefix "$work/mamba" --prefix "$work/conda" --override-channels \
  --channel conda-forge 'kubernetes-server=1.34' 'kubernetes-client=1.34' 'traefik=3'
install -D -t "$folder/bin" "$work"/conda/bin/{kube-apiserver,kube-controller-manager,kubectl,traefik}

# The API server needs etcd 3.5. conda-forge and Debian 12 have 3.4, so it comes from Debian 13, without installing it.
# shellcheck source=/dev/null disable=SC2016 # apt expands the format
mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' \
  "Release: $(. /etc/os-release && echo "$VERSION_CODENAME")" | grep -m 1 '/debian/$')
mkdir -p "$work/lists/partial"
echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror trixie main" >"$work/sources.list"
apt=(apt-get -qq -o "Dir::Etc::SourceList=$work/sources.list" -o Dir::Etc::SourceParts=- -o "Dir::Cache=$work"
  -o "Dir::State::Lists=$work/lists" -o "APT::Sandbox::User=$(id -un)")
"${apt[@]}" update
(cd "$work" && "${apt[@]}" download etcd-server/trixie && dpkg-deb --extract etcd-server_*.deb etcd)
install -t "$folder/bin" "$work/etcd/usr/bin/etcd"
