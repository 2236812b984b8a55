# Each alert says what it means for users of the store, and where to look.
groups:
  - name: doorward-conditions # those that no alert below covers
    rules:
      - alert: DoorwardOutage
        expr: max by (code) (doorward_health_condition{severity="outage", alert=""}) > 0
        for: 1m
        annotations:
          summary: "Requests fail: {{ $labels.code }}. `doorward status` has the cause and the remedy."
      - alert: DoorwardWarning
        expr: max by (code) (doorward_health_condition{severity="warning", alert=""}) > 0
        for: 10m
        annotations:
          summary: "The service needs attention: {{ $labels.code }}. `doorward status` has the cause and the remedy."
  - name: doorward-store
    rules:
      - alert: DoorwardWithoutLeader
        expr: (max(doorward_node_leader) or vector(0)) == 0
        for: 10s
        annotations:
          summary: The cluster has no leader. Writes fail, and sidecars serve from memory until max_staleness is exceeded. See `doorward cluster status`.
      - alert: DoorwardTwoStores
        expr: max(doorward_node_other_histories) > 0
        annotations:
          summary: "Split brain. Some nodes are running with the state from before a restore or recovery. `doorward cluster status` describes both stores, and the command that keeps each."
      - alert: DoorwardNodeDown
        expr: up{job="doorward"} == 0
        for: 1m
        annotations:
          summary: "{{ $labels.instance }} is not responding. Start or replace it before another node fails."
      - alert: DoorwardNodeMissing
        expr: max(sum without (voter) (doorward_node_members)) - count(doorward_node_leader) > 0 unless on () ALERTS{alertname="DoorwardNodeDown"}
        for: 10m
        annotations:
          summary: "Prometheus has no target for {{ $value }} of the store's nodes: a pod cannot be scheduled, or the scrape configuration lacks a node. See `doorward cluster status`."
      - alert: DoorwardBucketsClosed
        expr: max(doorward_node_closes_buckets) > 0
        for: 15m
        annotations:
          summary: "A recovery is not finished, so gateways deny access to newer buckets without an owner. Assign them, and run `doorward cluster finish-recovery`."
      - alert: DoorwardNodeUnfit
        expr: doorward_node_healthy == 0
        for: 1m
        annotations:
          summary: "{{ $labels.instance }} is running but is unhealthy, or lags behind the log. Its /readyz reports the reason."
      - alert: DoorwardChangesLost
        expr: max(doorward_node_lost_changes) > 0
        annotations:
          summary: "The store has lost {{ $value }} changes that sidecars had seen, through rolled-back disks or damaged memory. Revoked permissions may be in effect again. See `doorward cluster status`."
      - alert: DoorwardDiskFull
        expr: doorward_node_disk_full == 1
        annotations:
          summary: "No space left on the disk of {{ $labels.directory }} at {{ $labels.instance }}. The node has transferred leadership and sidecars to other nodes; if there are none, writes are rejected. Delete files or enlarge the disk."
      - alert: DoorwardInodesNearlyUsedUp
        expr: doorward_node_disk_free_inodes < 1000
        annotations:
          summary: "{{ $labels.instance }} has few free inodes on the disk of its data directory. Delete files there."
      - alert: DoorwardEvenVoters
        expr: doorward_node_members{voter="yes"} > 0 and doorward_node_members{voter="yes"} % 2 == 0
        for: 1h
        annotations:
          summary: "{{ $value }} nodes are voters. An even number of voters tolerates no more failures than one voter fewer. Add a node or remove one."
      - alert: DoorwardDiskNearlyFull
        expr: doorward_node_disk_free_bytes < 2e9
        annotations:
          summary: "{{ $labels.instance }} has little disk space left. When the disk is full, writes are rejected."
      - alert: DoorwardBackupOld
        expr: time() - max(doorward_node_last_backup_timestamp_seconds) > 86400
        for: 1d
        annotations:
          summary: "No backup was taken from any node for two days. See `doorward backup save`."
      - alert: DoorwardDiskSlow
        expr: doorward_node_disk_write_seconds > 0.1
        for: 5m
        annotations:
          summary: "Writes to the disk of {{ $labels.instance }} take {{ $value | humanizeDuration }}."
      - alert: DoorwardCertificateEnds
        expr: (doorward_node_certificate_expiry_timestamp_seconds or doorward_sidecar_certificate_expiry_timestamp_seconds) - time() < 14 * 86400
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}. Certificates that were issued manually must be replaced. Others renew automatically, and the log reports why the renewal failed."
      - alert: DoorwardAPICertificateEnds
        expr: doorward_api_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        annotations:
          summary: "The certificate of the API at {{ $labels.instance }} expires in {{ $value | humanizeDuration }}. Replace the files of tls.certificate and tls.key, which are reloaded without a restart."
      - alert: DoorwardAuditNotForwarded
        expr: max(doorward_audit_forwarding_failing) > 0
        for: 10m
        annotations:
          summary: "The audit log receiver is not accepting records. It will miss any records that nodes delete in the meantime because of audit.keep_days or audit.keep_mib. The leader's log reports the reason."
  - name: doorward-sidecars
    rules:
      - alert: DoorwardSidecarDown
        expr: up{job="doorward-sidecar"} == 0
        for: 1m
        annotations:
          summary: "The sidecar at {{ $labels.instance }} is not responding, and S3 requests on that host wait or get 503. See `journalctl -u doorward-sidecar`."
      - alert: DoorwardSidecarRefuses
        expr: doorward_sidecar_ready == 0
        for: 10s
        annotations:
          summary: "Every S3 request at {{ $labels.instance }} fails with 503. The sidecar's /readyz reports the reason."
      - alert: DoorwardSidecarCutOff
        expr: doorward_sidecar_staleness_seconds > 60
        annotations:
          summary: "{{ $labels.instance }} has had no contact with the store for {{ $value | humanizeDuration }}. After max_staleness, it returns 503."
      - alert: DoorwardSidecarDiverged
        expr: increase(doorward_sidecar_diverged_total[1h]) > 0
        annotations:
          summary: "{{ $labels.instance }} had a state that differed from the store's and reloaded it. This is a defect: please report it."
      - alert: DoorwardSidecarSlow
        expr: histogram_quantile(0.99, rate(doorward_sidecar_decision_seconds_bucket[5m])) > 0.1
        for: 5m
        annotations:
          summary: "1% of decisions take longer than {{ $value | humanizeDuration }} at {{ $labels.instance }}. Requests with invalid keys or signatures wait for the store."
      - alert: DoorwardDecisionsNotLogged
        expr: increase(doorward_sidecar_decision_log_dropped_total[10m]) > 0
        annotations:
          summary: "The decision log of {{ $labels.instance }} has gaps, because its disk is too slow."
  - name: doorward-gateways
    rules:
      - alert: DoorwardGatewayDown
        expr: up{job="doorward-gateway"} == 0
        for: 1m
        annotations:
          summary: "The gateway at {{ $labels.instance }} is not responding, so S3 requests to it fail. See `journalctl -u doorward-gateway`."
      - alert: DoorwardRequestsFail
        expr: sum by (instance) (rate(doorward_gateway_requests_total{status="5xx"}[5m]) or -rate(doorward_gateway_rejected_requests_total{reason=~"throttled|unsupported"}[5m])) / sum by (instance) (rate(doorward_gateway_requests_total[5m])) > 0.05
        for: 2m
        annotations:
          summary: "{{ $value | humanizePercentage }} of the S3 requests at {{ $labels.instance }} fail, most likely because the S3 server behind it is not responding."
      - alert: DoorwardBackendCredentialsNotRenewed
        expr: doorward_gateway_backend_credentials_renewal_failing == 1
        for: 2m
        annotations:
          summary: "The gateway at {{ $labels.instance }} cannot renew its credentials for the S3 server. When they expire, all requests fail. Its log reports the reason."
      - alert: DoorwardAccessLogEventsLost
        expr: increase(doorward_gateway_access_log_dropped_events_total[10m]) > 0
        annotations:
          summary: "The gateway at {{ $labels.instance }} has dropped access log events, because it could not store them in time. `doorward activity` shows the gaps."
      - alert: DoorwardQuotaNearlyFull
        expr: max by (bucket) (last_over_time(doorward_gateway_account_quota_used_ratio[5m])) >= 0.8
        for: 10m
        annotations:
          summary: "The bucket {{ $labels.bucket }} or its account uses {{ $value | humanizePercentage }} of a quota, and uploads fail at 100%. `doorward bucket show` and `doorward account show` print the usage."
