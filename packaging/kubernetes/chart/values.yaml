# helm install charter-kubernetes CHART -n kube-escalate --create-namespace -f FILE
# docs/operate/helm.md has an example.

# The connector's settings file: docs/reference/kubernetes-settings.md. It needs `cluster`, and a role.
settings:
  during_outages: keep_access

# Only for `helm template`, Kustomize and Argo CD. The users of `settings.direct` get their rights once you set this.
# Set it after the admission policies are in the cluster. `helm upgrade` finds that out by itself.
policiesApplied: false

# Not used with `settings.standalone`.
charter:
  # the URL of Charter, as a pod reaches it
  server: ""
  # a Secret whose key `token` has the connector's token
  tokenSecret: charter-token
  # a ConfigMap with the private authority of Charter's certificate
  authoritiesConfigMap: ""

image:
  # The default is the name that the image has when you load its archive into a node.
  repository: localhost/charter-kubernetes
  # the chart's appVersion when it is empty
  tag: ""
  # sha256:…, in place of the tag
  digest: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# One leads, and the others wait.
replicas: 2
# for a cluster whose pods have IPv6 as their first address
ipv6: false

# A policy sees the port behind a Service, not that of the Service. An empty list of peers stands for all.
networkPolicy:
  enabled: true
  # the peers that may read the metrics, which name users. Without any, no pod can read them.
  from: []
  apiServer:
    ports: [443, 6443, 8443]
    to: []
  charter:
    # besides the port of `charter.server`
    ports: [7400]
    to: []
  # further rules, such as for a proxy
  egress: []
  # Cilium does not match the API server by its address. This allows it with a CiliumNetworkPolicy.
  cilium: false

# These need the Prometheus operator.
monitoring:
  # by which your Prometheus selects monitors and rules
  labels: {}
  podMonitor:
    enabled: false
    interval: 30s
  rules:
    enabled: false

resources:
  requests: {cpu: 10m, memory: 32Mi}
  limits: {memory: 256Mi}

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  # It lets the connector read its token.
  fsGroup: 65532
  seccompProfile: {type: RuntimeDefault}

# as in a pod
env: []
volumes: []
volumeMounts: []
# A sidecar is an init container with `restartPolicy: Always`.
initContainers: []
podAnnotations: {}
podLabels: {}
priorityClassName: ""
nodeSelector: {}
tolerations: []
affinity: {}
