# promtool test rules alerts_test.yml: every alert fires once, and none on a good day.
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - name: a good day with a nightly backup
    interval: 1m
    input_series:
      - {series: 'up{job="doorward", instance="store-1:8470"}', values: "1x1500"}
      - {series: 'up{job="doorward-sidecar", instance="s3-1:8475"}', values: "1x1500"}
      - {series: 'up{job="doorward-gateway", instance="s3-1:8476"}', values: "1x1500"}
      - {series: 'doorward_node_leader{instance="store-1:8470"}', values: "1x1500"}
      - {series: 'doorward_node_leader{instance="store-2:8470"}', values: "0x1500"}
      - {series: 'doorward_node_leader{instance="store-3:8470"}', values: "0x598 stale _x4 0x896"}
      - {series: 'doorward_node_closes_buckets{instance="store-1:8470"}', values: "0x1500"}
      - {series: 'doorward_node_healthy{instance="store-1:8470"}', values: "1x1500"}
      - {series: 'doorward_node_other_histories{instance="store-1:8470"}', values: "0x1500"}
      - {series: 'doorward_node_lost_changes{instance="store-1:8470"}', values: "0x1500"}
      - {series: 'doorward_node_disk_full{instance="store-1:8470", directory="/var/lib/doorward"}', values: "0x1500"}
      - {series: 'doorward_node_disk_free_inodes{instance="store-1:8470"}', values: "1000000x1500"}
      - {series: 'doorward_node_disk_free_bytes{instance="store-1:8470"}', values: "50000000000x1500"}
      - {series: 'doorward_node_disk_write_seconds{instance="store-1:8470"}', values: "0.002x1500"}
      - {series: 'doorward_node_members{instance="store-1:8470", voter="yes"}', values: "3x1500"}
      - {series: 'doorward_node_last_backup_timestamp_seconds{instance="store-1:8470"}', values: "0x120 7200x1380"}
      - {series: 'doorward_node_certificate_expiry_timestamp_seconds{instance="store-1:8470"}', values: "7776000x1500"}
      - {series: 'doorward_api_certificate_expiry_timestamp_seconds{instance="store-1:8470"}', values: "7776000x1500"}
      - {series: 'doorward_audit_forwarding_failing{instance="store-1:8470"}', values: "0x600 1 0x899"}
      - {series: 'doorward_sidecar_ready{instance="s3-1:8475"}', values: "1x1500"}
      - {series: 'doorward_sidecar_staleness_seconds{instance="s3-1:8475"}', values: "0.5x1500"}
      - {series: 'doorward_sidecar_diverged_total{instance="s3-1:8475"}', values: "0x1500"}
      - {series: 'doorward_sidecar_decision_log_dropped_total{instance="s3-1:8475"}', values: "0x1500"}
      - {series: 'doorward_sidecar_decision_seconds_bucket{instance="s3-1:8475", le="0.001"}', values: "0+600x1500"}
      - {series: 'doorward_sidecar_decision_seconds_bucket{instance="s3-1:8475", le="+Inf"}', values: "0+600x1500"}
      - {series: 'doorward_gateway_requests_total{instance="s3-1:8476", status="2xx"}', values: "0+600x1500"}
      - {series: 'doorward_gateway_requests_total{instance="s3-1:8476", status="4xx"}', values: "0+60x1500"}
      - {series: 'doorward_gateway_requests_total{instance="s3-1:8476", status="5xx"}', values: "0+1x1500"}
      - {series: 'doorward_gateway_backend_credentials_renewal_failing{instance="s3-1:8476"}', values: "0x603 1 0x896"}
      - {series: 'doorward_gateway_access_log_dropped_events_total{instance="s3-1:8476"}', values: "7x1500"}
      - {series: 'doorward_gateway_account_quota_used_ratio{instance="s3-1:8476", bucket="photos"}', values: "0.79x600 0.95x2 0.79x896"}
      - {series: 'doorward_health_condition{instance="store-1:8470", code="single_voter", severity="note"}', values: "1x1500"}
      - {series: 'doorward_health_condition{instance="store-1:8470", code="node_unreachable", severity="warning"}', values: "0x598 1x7 0x893"}
      - {series: 'doorward_health_condition{instance="store-1:8470", code="server_unreachable", severity="outage"}', values: "0x1500"}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"}) or vector(0)', eval_time: 1h, exp_samples: [{labels: "{}", value: 0}]}
      - {expr: 'count(ALERTS{alertstate="firing"}) or vector(0)', eval_time: 605m, exp_samples: [{labels: "{}", value: 0}]}
      - {expr: 'count(ALERTS{alertstate="firing"}) or vector(0)', eval_time: 24h, exp_samples: [{labels: "{}", value: 0}]}
  - name: a condition with its own alert fires no general one
    interval: 1m
    input_series:
      - {series: 'doorward_node_leader{instance="store-1:8470"}', values: "1x70"}
      - {series: 'doorward_health_condition{instance="store-1:8470", code="disk_full", severity="warning", alert="DoorwardDiskFull"}', values: "1x70"}
      - {series: 'doorward_health_condition{instance="store-1:8470", code="no_leader", severity="outage", alert="DoorwardWithoutLeader"}', values: "1x70"}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"}) or vector(0)', eval_time: 1h, exp_samples: [{labels: "{}", value: 0}]}
  - name: a pod that cannot be scheduled, and a throttled tenant
    interval: 1m
    input_series:
      - {series: 'doorward_node_leader{instance="pod-0"}', values: "1x70"}
      - {series: 'doorward_node_leader{instance="pod-1"}', values: "0x70"}
      - {series: 'doorward_node_leader{instance="pod-2"}', values: "0x5 stale"}
      - {series: 'doorward_node_members{instance="pod-0", voter="yes"}', values: "3x70"}
      - {series: 'doorward_node_members{instance="pod-0", voter="no"}', values: "0x70"}
      - {series: 'doorward_gateway_requests_total{instance="s3-1:8476", status="2xx"}', values: "0+60x70"}
      - {series: 'doorward_gateway_requests_total{instance="s3-1:8476", status="5xx"}', values: "0+660x70"}
      - {series: 'doorward_gateway_rejected_requests_total{instance="s3-1:8476", reason="throttled"}', values: "0+600x70"}
      - {series: 'doorward_gateway_rejected_requests_total{instance="s3-1:8476", reason="unsupported"}', values: "0+60x70"}
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 65m
        exp_samples: [{labels: '{alertname="DoorwardNodeMissing"}', value: 1}]
  - name: a nearly full bucket fires once for all gateways, and outlasts a failed poll
    interval: 1m
    input_series:
      - {series: 'doorward_node_leader{instance="store-1:8470"}', values: "1x70"}
      - {series: 'doorward_gateway_account_quota_used_ratio{instance="s3-1:8476", bucket="photos"}', values: "0.8x57 stale 0.8x10"}
      - {series: 'doorward_gateway_account_quota_used_ratio{instance="s3-2:8476", bucket="photos"}', values: "0.8x57 stale 0.8x10"}
      - {series: 'doorward_gateway_account_quota_used_ratio{instance="s3-1:8476", bucket="videos"}', values: "0.79x70"}
    promql_expr_test:
      - expr: 'count by (alertname, bucket) (ALERTS{alertstate="firing"})'
        eval_time: 1h
        exp_samples: [{labels: '{alertname="DoorwardQuotaNearlyFull", bucket="photos"}', value: 1}]
  - name: a bad one
    interval: 1m
    input_series:
      - {series: 'doorward_node_closes_buckets{instance="store-1:8470"}', values: "1x3000"}
      - {series: 'up{job="doorward", instance="store-1:8470"}', values: "0x3000"}
      - {series: 'up{job="doorward-sidecar", instance="s3-1:8475"}', values: "0x3000"}
      - {series: 'up{job="doorward-gateway", instance="s3-1:8476"}', values: "0x3000"}
      - {series: 'doorward_node_leader{instance="store-1:8470"}', values: "0x3000"}
      - {series: 'doorward_node_healthy{instance="store-1:8470"}', values: "0x3000"}
      - {series: 'doorward_node_other_histories{instance="store-1:8470"}', values: "1x3000"}
      - {series: 'doorward_node_lost_changes{instance="store-1:8470"}', values: "12x3000"}
      - {series: 'doorward_node_disk_full{instance="store-1:8470", directory="/var/lib/doorward"}', values: "1x3000"}
      - {series: 'doorward_node_disk_free_inodes{instance="store-1:8470"}', values: "10x3000"}
      - {series: 'doorward_node_disk_free_bytes{instance="store-1:8470"}', values: "1000000x3000"}
      - {series: 'doorward_node_disk_write_seconds{instance="store-1:8470"}', values: "0.3x3000"}
      - {series: 'doorward_node_members{instance="store-1:8470", voter="yes"}', values: "2x3000"}
      - {series: 'doorward_node_last_backup_timestamp_seconds{instance="store-1:8470"}', values: "0x3000"}
      - {series: 'doorward_node_certificate_expiry_timestamp_seconds{instance="store-1:8470"}', values: "259200x3000"}
      - {series: 'doorward_api_certificate_expiry_timestamp_seconds{instance="store-1:8470"}', values: "259200x3000"}
      - {series: 'doorward_audit_forwarding_failing{instance="store-1:8470"}', values: "1x3000"}
      - {series: 'doorward_sidecar_ready{instance="s3-1:8475"}', values: "0x3000"}
      - {series: 'doorward_sidecar_staleness_seconds{instance="s3-1:8475"}', values: "900x3000"}
      - {series: 'doorward_sidecar_diverged_total{instance="s3-1:8475"}', values: "0+1x3000"}
      - {series: 'doorward_sidecar_decision_log_dropped_total{instance="s3-1:8475"}', values: "0+5x3000"}
      - {series: 'doorward_sidecar_decision_seconds_bucket{instance="s3-1:8475", le="0.001"}', values: "0+500x3000"}
      - {series: 'doorward_sidecar_decision_seconds_bucket{instance="s3-1:8475", le="0.5"}', values: "0+600x3000"}
      - {series: 'doorward_sidecar_decision_seconds_bucket{instance="s3-1:8475", le="+Inf"}', values: "0+600x3000"}
      - {series: 'doorward_gateway_requests_total{instance="s3-1:8476", status="2xx"}', values: "0+10x3000"}
      - {series: 'doorward_gateway_requests_total{instance="s3-1:8476", status="5xx"}', values: "0+10x3000"}
      - {series: 'doorward_gateway_backend_credentials_renewal_failing{instance="s3-1:8476"}', values: "1x3000"}
      - {series: 'doorward_gateway_access_log_dropped_events_total{instance="s3-1:8476"}', values: "0+1x3000"}
      - {series: 'doorward_gateway_account_quota_used_ratio{instance="s3-1:8476", bucket="photos"}', values: "0.8x3000"}
      - {series: 'doorward_health_condition{instance="store-1:8470", code="ldap_directory_failing", severity="warning"}', values: "1x3000"}
      - {series: 'doorward_health_condition{instance="s3-1:8476", code="server_unreachable", severity="outage"}', values: "1x3000"}
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"}) > bool 0'
        eval_time: 49h
        exp_samples: # all of alerts.yml; the test of the project compares the names
          - {labels: '{alertname="DoorwardOutage"}', value: 1}
          - {labels: '{alertname="DoorwardWarning"}', value: 1}
          - {labels: '{alertname="DoorwardWithoutLeader"}', value: 1}
          - {labels: '{alertname="DoorwardTwoStores"}', value: 1}
          - {labels: '{alertname="DoorwardNodeDown"}', value: 1}
          - {labels: '{alertname="DoorwardNodeUnfit"}', value: 1}
          - {labels: '{alertname="DoorwardChangesLost"}', value: 1}
          - {labels: '{alertname="DoorwardDiskFull"}', value: 1}
          - {labels: '{alertname="DoorwardInodesNearlyUsedUp"}', value: 1}
          - {labels: '{alertname="DoorwardEvenVoters"}', value: 1}
          - {labels: '{alertname="DoorwardDiskNearlyFull"}', value: 1}
          - {labels: '{alertname="DoorwardBackupOld"}', value: 1}
          - {labels: '{alertname="DoorwardDiskSlow"}', value: 1}
          - {labels: '{alertname="DoorwardCertificateEnds"}', value: 1}
          - {labels: '{alertname="DoorwardAPICertificateEnds"}', value: 1}
          - {labels: '{alertname="DoorwardAuditNotForwarded"}', value: 1}
          - {labels: '{alertname="DoorwardSidecarDown"}', value: 1}
          - {labels: '{alertname="DoorwardSidecarRefuses"}', value: 1}
          - {labels: '{alertname="DoorwardSidecarCutOff"}', value: 1}
          - {labels: '{alertname="DoorwardSidecarDiverged"}', value: 1}
          - {labels: '{alertname="DoorwardSidecarSlow"}', value: 1}
          - {labels: '{alertname="DoorwardDecisionsNotLogged"}', value: 1}
          - {labels: '{alertname="DoorwardGatewayDown"}', value: 1}
          - {labels: '{alertname="DoorwardRequestsFail"}', value: 1}
          - {labels: '{alertname="DoorwardBucketsClosed"}', value: 1}
          - {labels: '{alertname="DoorwardBackendCredentialsNotRenewed"}', value: 1}
          - {labels: '{alertname="DoorwardAccessLogEventsLost"}', value: 1}
          - {labels: '{alertname="DoorwardQuotaNearlyFull"}', value: 1}
