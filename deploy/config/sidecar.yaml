# /etc/doorward/sidecar.yaml: settings of a sidecar, for doorward-sidecar.service.
#
# The first start needs a token from `doorward cluster token create --kind sidecar` in
# /etc/doorward/join.env, as DOORWARD_JOIN_TOKEN=... (doorward-sidecar.service has the command).
# Lines that begin with # show defaults.

# Store nodes (their peer.listen). One is enough: the sidecar discovers the others from it.
nodes: ["127.0.0.1:8471"]

# This host's site, if the store has several. The sidecar prefers nodes at the same site.
#site: ""

# Host names of the S3 server, such as [s3.example.com], for virtual-hosted-style requests
# (bucket.s3.example.com). List every name that the S3 server is configured with, or set [] if clients
# use only path-style requests. Until you do either, the sidecar warns at startup and rejects proxied
# requests whose host name could contain another bucket.
#endpoints: []

# The S3 server's name, in a store with several servers.
#backend_name: main

# The S3 server's region, and other regions that are accepted in signatures.
#region: us-east-1
#regions: []
#any_region: false

# Only the store's first account may list buckets, because your own S3 server lists those of all accounts.
# That always applies to proxies and Envoy.
#hide_buckets: false

# Operations and groups, such as [tags, versioning], that the S3 server behind a proxy or Envoy supports beyond
# the core operations. All others get 501.
#backend_supports: []

# The maximum memory of compiled bucket policies; 0 is the default of 128 MiB.
#bucket_policy_cache_mib: 0

# Local users whose S3 servers may connect, such as [my-s3], in addition to doorward. Empty: root.
users: []
# Restrict each kind of query to some of these users.
#check_users: []
#verify_users: []
#chunk_users: []
#key_users: []

# Addresses for S3 servers and proxies. Systemd holds these addresses: change them in
# doorward-sidecar.socket and doorward-auth.socket as well.
#socket: /run/doorward/sidecar.sock
#http: 127.0.0.1:8475
# Health and metrics for other hosts, such as ":8476".
#metrics: ""
#group: ""

# The proxy in front of the S3 server: nginx, caddy, haproxy or traefik. Empty: /auth and Keystone's /v3 return 404.
#proxy: ""
# The token of MinIO's webhook, which enables /minio/authz.
#minio_token_file: ""
# A proxy in front of MinIO replaces X-Forwarded-For with the client's address.
#minio_behind_proxy: false

# The name that this sidecar requests when it joins. Empty: the host name.
#name: ""
# The sidecar's certificate, and the local snapshot that it starts from while the store is unreachable.
#state: /var/lib/doorward-sidecar
#certificate: ""
#key: ""
#authority: ""
#plain: false
#snapshot_key:
#  file: ""
#  credential: ""
#  none: false

# The decision log (JSON lines): every denied request, and one in every N allowed requests.
#decision_log: ""
#decision_log_allows: 1

# Log level (debug, info, warn or error) and log format (text or json).
#log_level: info
#log_format: text
