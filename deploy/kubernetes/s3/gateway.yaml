# Settings of the gateway: docs/reference/settings.md. server.yaml sets the rest.
store: https://doorward.doorward.svc:8470
store_authorities: /secrets/ca.crt
region: us-east-1
log_format: json
