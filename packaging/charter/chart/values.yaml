# docs/operate/helm.md has examples. Set `tls.secret` or `settings.allow_plaintext`.

image:
  # The default is the name that the image has when you load its archive into a node.
  repository: localhost/charter
  # the chart's appVersion when it is empty
  tag: ""
  # sha256:…, in place of the tag
  digest: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# More than one needs PostgreSQL.
replicas: 1

# Keys of the server's configuration file: docs/reference/configuration.md. Those that may hold a secret go into `env`.
settings:
  log_format: json
  no_modules: true
  # Services and ingress controllers still send requests for a moment after a pod is told to stop.
  shutdown_delay: 5
  # With PostgreSQL you must say where backups are kept, or write `none`. With SQLite they are on the server's volume.
  # backups: s3://backups/charter
  # Backups outside the server's volume need a key from `filesSecret`, or `none`.
  # wrapping_key_file: /etc/charter/secrets/wrapping.key

# Each of these names a Secret whose key `key` has a URL. The store is SQLite, unless you set `postgresql.secret`, or
# CHARTER_DATABASE_URL in `env`.
postgresql:
  secret: ""
  key: url
  # The owner of the schema. Only the Job that migrates gets it. Without it, the servers' role must be the owner.
  owner:
    secret: ""
    key: url
nats:
  secret: ""
  key: url

tls:
  # a Secret with tls.crt and tls.key
  secret: ""
# A ConfigMap with private certificate authorities. It is at /etc/charter/authorities.
authoritiesConfigMap: ""
# A Secret with files that settings name, such as `oidc_client_secret_file`. It is at /etc/charter/secrets.
filesSecret: ""

# A volume for each server. With PostgreSQL it has the snapshots, and what shows lost events.
persistence:
  size: 10Gi
  # the cluster's default when it is empty. SQLite may lose data on a network file system
  storageClass: ""
  # a claim of your own, for one server
  existingClaim: ""

# Stops the servers and keeps their pods, for commands that need the data folder alone.
maintenance: false

# for a cluster whose pods have IPv6 as their first address
ipv6: false
agents:
  # accepts agents on port 7402
  enabled: false
gateways:
  # the content of the file of routes. With it, gateways are answered on port 7403
  routes: {}

# The applications whose tables feed Charter, by name: docs/reference/sync.md. Each has these members:
#   secret     a Secret with the application's token in the key `token`, and its database's URL in the key `database`
#   file       the content of the file of queries, without `database`
#   replicas   1 by default. Further copies wait for the first to fail
sync: {}

# The publishers of feeds of access on NATS, by name: docs/integrate/feed-on-nats.md. Each has these members:
#   secret                a Secret with a token of Charter in the key `token`, and the URL of NATS in the key `nats`
#   permissions           the list of the permissions
#   subject               such as "access.{permission}"
#   type, folder, start   optional, as the options of `charter feed`
#   replicas              1 by default. Several copies store no message twice
feeds: {}

service:
  type: ClusterIP
  port: 7400
  annotations: {}
  # Sends requests also to servers that are not ready. Changing it restarts nothing.
  publishNotReadyAddresses: false

# An Ingress for the host of `settings.public_url`.
ingress:
  enabled: false
  className: ""
  annotations: {}
  tlsSecret: ""

networkPolicy:
  enabled: true
  # the peers that may reach the API, and the ports for agents and gateways. All when it is empty
  from: []
  # rules for what the servers may reach, besides DNS and each other. The chart sets no limit when it is empty
  egress: []

# These need the Prometheus operator.
monitoring:
  # by which your Prometheus selects monitors and rules
  labels: {}
  serviceMonitor:
    enabled: false
    # a Secret whose key `token` has a token with core.projection.read
    tokenSecret: ""
    interval: 30s
    # With TLS, `serverName` is NAME.NAMESPACE.svc unless you set it here.
    tlsConfig: {}
  rules:
    enabled: false

# How long a start or a migration may take. Without a snapshot, a start replays the whole log.
startupSeconds: 1800
# The policy is in memory, so a limit has to grow with it.
resources:
  requests: {cpu: 100m, memory: 256Mi}

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  # It lets the server write to its volume, and read its Secrets.
  fsGroup: 65532
  # Otherwise each start opens the private files to the group.
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}

# further annotations of the Job that migrates, such as those of Argo CD
migrationAnnotations: {}

# As in a pod. The Job that migrates gets them too, except for volumes with a claim.
# A sidecar is an init container with `restartPolicy: Always`.
initContainers: []
env: []
volumes: []
volumeMounts: []
podAnnotations: {}
podLabels: {}
serviceAccountName: ""
priorityClassName: ""
nodeSelector: {}
tolerations: []
affinity: {}
