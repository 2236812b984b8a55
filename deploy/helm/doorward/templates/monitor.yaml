{{- if .Values.podMonitor.enabled }}
{{- $monitor := .Values.podMonitor }}
{{- $name := include "doorward.name" . }}
{{- /* The job label of each app is the one that deploy/prometheus/alerts.yml and the dashboard expect. */}}
{{- $jobs := dict }}
{{- if .Values.s3.enabled }}{{ $_ := set $jobs (include "doorward.s3" .) "doorward-gateway" }}{{ end }}
{{- if .Values.gateway.enabled }}{{ $_ := set $jobs (printf "%s-gateway" $name) "doorward-gateway" }}{{ end }}
{{- if .Values.store.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}
  labels: {{ toJson $monitor.labels }}
spec:
  selector: {matchLabels: {app: {{ $name }}}}
  podMetricsEndpoints:
    # Prometheus asks for the address of a pod, which the certificate does not have.
    - {port: api, path: /metrics, scheme: https, interval: {{ $monitor.interval }}, relabelings: [{action: replace, targetLabel: job, replacement: doorward}], tlsConfig: {serverName: {{ $name }}, ca: {secret: {name: {{ .Values.store.existingSecret | default (printf "%s-node-tls" $name) }}, key: ca.crt}}}}
{{- end }}
{{- range $app, $job := $jobs }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $app }}
  labels: {{ toJson $monitor.labels }}
spec:
  selector: {matchLabels: {app: {{ $app }}}}
  podMetricsEndpoints:
    - {port: metrics, path: /metrics, interval: {{ $monitor.interval }}, relabelings: [{action: replace, targetLabel: job, replacement: {{ $job }}}]}
{{- end }}
{{- end }}
