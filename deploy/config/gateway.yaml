# /etc/doorward/gateway.yaml: settings of a gateway, for doorward-gateway.service.
# Lines that begin with # show defaults.

# The S3 server, and a file with its access key, ACCESSKEY:SECRET, readable only by the user doorward.
# For a shared file system, it is the socket of doorward-s3, such as unix:///run/doorward-s3/srv-data.sock.
backend: http://127.0.0.1:9000
backend_key_file: /etc/doorward/backend.key
# The ID of the access key, if that file holds only the secret key.
#backend_access_key: ""
# The private certificate authority of an S3 server with TLS.
#backend_authorities: ""
# The findings of `doorward gateway probe`. The default is a file in the state directory.
#backend_probe_file: ""
# The gateway detects the type of S3 server and logs it. Set these if the detection is wrong.
#backend_type: ""
#exact_keys:
#trailing_checksums:
#conditional_writes:
#payload_verification:
# Operations and groups that the S3 server supports beyond those known for it, such as [versioning, tags].
#backend_supports: []
# Writes that request AES256 from an S3 server that ignores it: reject, or disks_encrypted to store them.
#aes256_requests: reject
# On a shared file system, also measure the operator's buckets without a quota. That reads all their folders.
#measure_all_buckets: false
# Measure only the buckets that count toward a quota. Cloud providers bill each listing.
#measure_quotas_only: false

# For a store with several S3 servers: this server's name, a directory with a file NAME.yaml for
# each further server, and the server that gets new buckets.
#backend_name: main
#more_backends: ""
#new_buckets: ""

# The address for S3 clients. It uses TLS if a certificate is set.
#listen: :8080
#tls: {certificate: "", key: ""}
# Load balancers in front of this gateway. Policies, lockout and logs then use the client's
# address and scheme from X-Forwarded-For and X-Forwarded-Proto.
#trusted_proxies: []
# For TCP load balancers, which report the client by the PROXY protocol instead of these headers.
#proxy_protocol: false

# The store's API, for IAM, STS and bucket management. One node is enough: the gateway fails over
# to the others. Use https:// once the nodes have certificates.
#store: ""
#store_authorities: ""

# URLs of the web console, whose pages may list, show and upload objects through this gateway.
#console: []

# Without nodes, the gateway queries the sidecar on this host for each request, which is slower.
# Set endpoints and regions in the sidecar's settings then.
#sidecar_socket: /run/doorward/sidecar.sock

# Store nodes (their peer.listen), from which the gateway replicates the store. Its first start needs a token from
# `doorward cluster token create --kind sidecar` in /etc/doorward/join.env, as DOORWARD_JOIN_TOKEN=...
#nodes: []
#site: ""
#domain: []
#regions: []
#any_region: false
#bucket_policy_cache_mib: 0
#name: ""
#state: /var/lib/doorward-gateway
#certificate: ""
#key: ""
#authority: ""
#plain: false
#snapshot_key:
#  file: ""
#  credential: ""
#  none: false

# The S3 server's region.
#region: us-east-1

# The address for health and metrics, and the request log file (JSON lines).
#http: 127.0.0.1:8476
# Serve the metrics that name accounts and buckets, although http is not a loopback address.
#account_metrics: false
#request_log: ""
# /readyz returns 503 while the S3 server is not responding, for load balancers that can fail over.
#ready_needs_backend: false

# The access log, which `doorward activity enable` turns on. Reads are logged only for the listed buckets.
# Without keep_days, the longest retention that a gateway has recorded applies, and at least 30 days.
#access_log:
#  bucket: doorward-access-log
#  reads: []
#  keep_days:
#  flush_seconds: 300

# Log level (debug, info, warn or error) and log format (text or json).
#log_level: info
#log_format: text
