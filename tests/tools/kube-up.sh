#!/usr/bin/env bash
# Runs a Kubernetes control plane without nodes on loopback, until stdin ends. etcd, kube-apiserver,
# kube-controller-manager and curl have to be in PATH; `make setup` fetches them.
# Usage: kube-up.sh EMPTY_FOLDER PORT
#
# The folder gets admin.kubeconfig, and those of the ordinary users alice and bob. It prints `ready` after the start,
# and after each line of stdin: `stop` or `start`, then `api` or `controllers`.
set -euo pipefail
cd "$1"
port=$2
# These programs live for seconds, so their memory is cheaper than collecting it.
export GOGC=400
declare -A pids
stop_all() { for name in "${!pids[@]}"; do stop "$name"; done; }
trap stop_all EXIT

certificate() { # name, subject, options of openssl
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -keyout "$1.key" -out "$1.crt" \
    -subj "$2" "${@:3}" 2>>openssl.log
}
signed=(-CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE)
user() { # name, subject
  certificate "$1" "$2" "${signed[@]}" -addext extendedKeyUsage=clientAuth
  cat >"$1.kubeconfig" <<END
apiVersion: v1
kind: Config
current-context: test
contexts: [{name: test, context: {cluster: test, user: $1}}]
clusters: [{name: test, cluster: {server: "https://127.0.0.1:$port", certificate-authority: $PWD/ca.crt}}]
users: [{name: $1, user: {client-certificate: $PWD/$1.crt, client-key: $PWD/$1.key}}]
END
}

# The kernel ends the program if this script is killed.
launch() { # name, command
  setpriv --pdeathsig KILL "${@:2}" </dev/null >>"$1.log" 2>&1 &
  pids[$1]=$!
}
stop() {
  kill -KILL "${pids[$1]}"
  wait "${pids[$1]}" 2>/dev/null || [ $? = 137 ]
  unset "pids[$1]"
}
wait_for() { # name, condition
  local deadline=$((SECONDS + 120))
  until "${@:2}" >/dev/null 2>&1; do
    if [ $SECONDS -gt $deadline ] || ! kill -0 "${pids[$1]}"; then tail -n 20 "$1.log" >&2; exit 1; fi
    sleep 0.3
  done
}

# Each start of kubectl takes several times as much processor time.
api_get() { # path
  curl --disable --silent --fail --max-time 2 --noproxy '*' --cacert ca.crt --cert admin.crt --key admin.key \
    "https://127.0.0.1:$port$1"
}

start_api() {
  local authorization=--authorization-mode=RBAC
  [ ! -e authorization.yaml ] || authorization=--authorization-config=authorization.yaml
  launch api kube-apiserver --etcd-servers=unix://etcd:1 --bind-address=127.0.0.1 --secure-port="$port" \
    --advertise-address=127.0.0.1 --endpoint-reconciler-type=none --service-cluster-ip-range=10.0.0.0/24 \
    --tls-cert-file=server.crt --tls-private-key-file=server.key --client-ca-file=ca.crt \
    --service-account-issuer=test --service-account-key-file=accounts.crt \
    --service-account-signing-key-file=accounts.key "$authorization"
  wait_for api api_get /readyz
}
roles_are_aggregated() { [[ $(api_get /apis/rbac.authorization.k8s.io/v1/clusterroles/admin) == *configmaps* ]]; }
start_controllers() {
  local wanted=clusterrole-aggregation,serviceaccount,serviceaccount-token,namespace,job,ttl-after-finished
  launch controllers kube-controller-manager --kubeconfig=controllers.kubeconfig --leader-elect=false --secure-port=0 \
    --use-service-account-credentials --service-account-private-key-file=accounts.key --root-ca-file=ca.crt \
    --controllers="$wanted,garbagecollector,resourcequota"
  wait_for controllers roles_are_aggregated
}

certificate ca /CN=test-ca
certificate accounts /CN=service-accounts
certificate server /CN=server "${signed[@]}" -addext subjectAltName=IP:127.0.0.1
user admin /O=system:masters/CN=admin
user controllers /CN=system:kube-controller-manager
user alice /CN=alice
user bob /CN=bob
# These URLs are sockets in the folder, so etcd needs no port.
launch etcd etcd --data-dir etcd.data --unsafe-no-fsync --listen-client-urls unix://etcd:1 \
  --advertise-client-urls unix://etcd:1 --listen-peer-urls unix://etcd:2 --initial-advertise-peer-urls unix://etcd:2 \
  --initial-cluster default=unix://etcd:2
wait_for etcd test -S etcd:1
start_api
start_controllers
echo ready
while read -r action part; do
  if [ "$action" = stop ]; then stop "$part"; else "start_$part"; fi
  echo ready
done
