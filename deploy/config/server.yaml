# /etc/doorward/server.yaml: settings of a store node, for doorward.service.
#
# With these settings, the first start creates a new store on this machine: `systemctl start doorward`.
# The root user's access key, which has all permissions, is then in /var/lib/doorward/root.json.
# Lines that begin with # show defaults. `doorward config print` shows the effective settings.

# The node's data directory.
#data: /var/lib/doorward

# The first node creates the store, and writes the root user's access key to this file. Any other node
# joins instead: list some existing nodes in join, copy their encryption key, and put a token from
# `doorward cluster token create --kind node` into /etc/doorward/server.env, as DOORWARD_JOIN_TOKEN=...
# A node that already belongs to a store ignores both settings.
init: /var/lib/doorward/root.json
#join: []
# With the root user's access key in a file, the first node in join creates the store automatically when
# all other nodes report that they belong to no store.
#root_access_key_file: ""

# Storage for the replicated log: wal or bolt. Empty: keep the current kind, or wal in a new directory.
#log_store: ""

# The address for all metrics, such as "127.0.0.1:8478". Empty: metrics are served at listen, without
# those that reveal tenant activity.
#metrics: ""

# The address for IAM, STS, console, health and metrics. Access from other machines requires TLS.
listen: 127.0.0.1:8470
#tls:
#  certificate: ""
#  key: ""
# Serve plain HTTP to other machines, if a proxy in front of the node terminates TLS.
#plain_http: false

# The key that encrypts secrets in the store. The first node creates the file. Keep a copy: the store
# and its backups cannot be read without it. Set one of these.
encryption_key:
  file: /var/lib/doorward/encryption.key
#  env: ""
#  credential: ""
#  passphrase: ""
#  command: ""
# The previous encryption key, during a key rotation.
#previous_encryption_key:
#  file: ""
#  env: ""
#  credential: ""
#  passphrase: ""
#  command: ""

# The address for other nodes and sidecars, always with TLS. With `listen: ":8471"` and `advertise:
# HOST:8471`, other machines can reach it. Without certificate files, the store issues and
# renews the certificates.
peer:
  listen: 127.0.0.1:8471
#  advertise: ""
#  certificate: ""
#  key: ""
#  authority: ""
#  known: []
#  gossip: ""
#  remove_dead_hours: 72
#  vote: auto
#  leader_site: ""
#  plain: false

# This node's site, if the store has several. Sidecars at the same site prefer this node. Leadership
# returns to peer.leader_site, and a node with `vote: never` serves its site without a vote.
#site: ""

# Regions of the S3 servers.
#regions: [us-east-1]

# Host names of the S3 servers, for virtual-hosted-style requests.
#endpoints: []

# URL at which users reach the gateway or the S3 servers, for the console and for new keys.
#s3_url: ""

# File with the URL of a webhook, such as a Slack or Mattermost webhook, that is notified of access
# requests.
#webhook_file: ""

# URL at which users open the console, for links in webhook notifications,
# such as https://iam.example.org/console/. Empty: derived from listen, or from peer.advertise.
#console_url: ""

# Addresses or networks of proxies and S3 gateways in front of the API. Policies, limits and the audit
# log use the client address that they send in X-Forwarded-For.
#trusted_proxies: []

# Limits for each source address: calls per second, invalid signatures per minute that lock an access
# key, and the lockout duration. 0: no limit.
#limits:
#  requests: 1000
#  wrong_signatures: 10
#  lock_seconds: 60

# The audit log. Each node has a copy. The oldest files are removed beyond these
# limits; 0: no limit.
#audit:
#  reads: true
#  keep_days: 0
#  keep_mib: 10240
#  forward:
#    url: ""                # such as https://collector.example.org/audit or syslog+tls://log.example.org
#    token_file: ""
#    authorities: ""

# The change history, which is used to undo changes and to list past access. Each node has
# a copy. The oldest changes are removed beyond these limits; 0: no limit.
#history:
#  keep_days: 400
#  keep_mib: 256

# Connections to OpenID Connect providers.
#oidc:
#  proxy: ""                # such as http://proxy.example.org:3128, or none; empty: the variable HTTPS_PROXY
#  no_proxy: []             # empty: the variable NO_PROXY
#  authorities: ""          # PEM file with private certificate authorities

# An LDAP directory whose users get temporary credentials.
#ldap:
#  url: ""                  # such as ldaps://dc1.example.org, ldaps://dc2.example.org
#  start_tls: false
#  authorities: ""
#  lookup_dn: ""
#  lookup_password_file: ""
#  lookup_password_env: ""
#  user_base: ""
#  user_filter: ""
#  name_attribute: ""
#  group_base: ""
#  group_filter: ""
#  policies: ""
#  posix_uids: ""           # such as 10000-59999: users get POSIX IDs from the directory
#  posix_gids: ""
#  posix_uid_attribute: ""
#  posix_gid_attribute: ""
#  accounts: ""             # such as /etc/doorward/ldap.d: LDAP settings of other accounts

# Log level (debug, info, warn or error) and log format (text or json).
#log_level: info
#log_format: text
