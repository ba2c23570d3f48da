#!/usr/bin/env bats
# A real API server validates the Kubernetes example. It has no nodes, so containers.bats runs the pods.
# bats file_tags=containers

load networks

@test "an API server accepts the Kubernetes example twice, under the restricted security standard" {
  PATH=$PATH:$project/build-kubernetes/bin
  command -v kube-apiserver kubectl etcd | awk 'END { exit NR != 3 }' ||
    skip 'needs kube-apiserver, kubectl and etcd, which scripts/bootstrap --long installs if it finds micromamba'
  own_host
  local inside=(nsenter -t "$host" -n) example=$project/examples/kubernetes
  openssl genrsa -out accounts.pem 2048
  echo 'secret,admin,1,system:masters' >tokens
  in_background "${inside[@]}" etcd --data-dir "$KV_CLUSTER_DIR/etcd" &>etcd.log
  in_background "${inside[@]}" kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir certificates \
    --bind-address 127.0.0.1 --advertise-address 10.9.0.1 --service-cluster-ip-range 10.96.0.0/24 --token-auth-file tokens \
    --service-account-issuer https://localhost --service-account-{,signing-}key-file=accounts.pem &>server.log
  local kubectl=("${inside[@]}" kubectl --kubeconfig /dev/null --cache-dir cache --server https://127.0.0.1:6443
    --certificate-authority certificates/apiserver.crt --token secret --namespace shop --warnings-as-errors)
  await 120 "${kubectl[@]}" get --raw /readyz
  "${kubectl[@]}" create namespace shop
  "${kubectl[@]}" label namespace shop pod-security.kubernetes.io/warn=restricted

  bash "$example/make-keys"
  assert_exit 2 bash "$example/make-keys"
  "${kubectl[@]}" create secret generic kv-cluster --from-file kv-cluster
  "${kubectl[@]}" create secret generic kv-redis --from-file kv-redis
  "${kubectl[@]}" apply --validate=strict --filename "$example/kv.yaml"
  sed 's/replicas: 3/replicas: 5/' "$example/kv.yaml" | "${kubectl[@]}" apply --filename -
  assert_equal "$("${kubectl[@]}" get statefulset kv --output 'jsonpath={.spec.replicas} {..defaultMode}')" "5 $((8#440))"
  sed 's/timeoutSeconds/timeout/' "$example/kv.yaml" >mistyped.yaml
  assert_exit 1 "${kubectl[@]}" apply --validate=strict --filename mistyped.yaml
  kill -KILL "${helpers[@]: -2}"
}
