{{- if .Values.s3.enabled }}
{{- $name := include "doorward.s3" . }}
{{- $s3 := .Values.s3 }}
{{- $builtin := include "doorward.s3IsBuiltin" . }}
{{- include "doorward.checkClaims" . }}
{{- include "doorward.checkS3" . }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
spec:
  replicas: {{ $s3.replicas }}
  serviceName: {{ $name }}
  selector: {matchLabels: {app: {{ $name }}}}
  template:
    metadata:
      labels: {app: {{ $name }}}
{{- if not $s3.existingSettings }}
      annotations: {settings: {{ toYaml .Values.gateway.settings | sha256sum }}}
{{- end }}
    spec:
      {{- include "doorward.pod" . | nindent 6 }}
      {{- with $s3.pod }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
      terminationGracePeriodSeconds: 60
      {{- include "doorward.s3BehindGateway" . | nindent 6 }}
      volumes:
        - {name: forms, emptyDir: {}}
        - {name: backend, secret: {secretName: {{ include "doorward.s3RootSecret" . }}, defaultMode: 0440}}
        - {name: settings, configMap: {name: {{ $s3.existingSettings | default $name }}}}
        {{- if $s3.existingSecret }}
        - {name: secrets, secret: {secretName: {{ $s3.existingSecret }}, defaultMode: 0440}}
        {{- else }}
        - name: secrets
          {{- include "doorward.certificates" (dict "name" $name "replicas" $s3.replicas) | nindent 10 }}
        {{- end }}
  volumeClaimTemplates:
    {{- /* Claim templates are immutable, so Kubernetes rejects an upgrade that changes the server. */}}
    - metadata: {name: objects{{ if $builtin }}, labels: {doorward.io/s3-server: builtin}{{ end }}}
      spec:
        {{- include "doorward.claim" $s3.storage | nindent 8 }}
    - metadata: {name: state}
      spec:
        {{- include "doorward.claim" $s3.state | nindent 8 }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
spec:
  selector: {app: {{ $name }}}
  ports:
    - {name: s3, port: 7070, targetPort: s3}
{{- end }}
