{{- if and .Values.s3.enabled (not .Values.s3.existingSettings) }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "doorward.s3" . }}
data:
  {{ if .Values.s3.behindGateway }}gateway{{ else }}sidecar{{ end }}.yaml: |
    {{- include "doorward.s3Settings" . | nindent 4 }}
{{- end }}
