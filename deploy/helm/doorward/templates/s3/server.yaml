{{- if .Values.s3.enabled }}
{{- $name := include "doorward.s3" . }}
{{- $s3 := .Values.s3 }}
{{- $builtin := include "doorward.s3IsBuiltin" . }}
{{- include "doorward.checkClaims" . }}
{{- include "doorward.checkReplicas" . }}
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
      annotations: {settings: {{ include "doorward.s3Settings" . | sha256sum }}}
{{- end }}
    spec:
      {{- include "doorward.pod" . | nindent 6 }}
      {{- with $s3.pod }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
      {{- if include "doorward.s3HasGateway" . }}
      terminationGracePeriodSeconds: 60
      {{- include "doorward.s3BehindGateway" . | nindent 6 }}
      {{- else }}
      initContainers:
        # It starts before the S3 server, stops after it, and answers processes of its own user.
        - name: sidecar
          {{- include "doorward.container" . | nindent 10 }}
          restartPolicy: Always
          args: [sidecar]
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: DOORWARD_SIDECAR_CONFIG, value: /etc/doorward/sidecar.yaml}
            {{- if not $s3.existingSettings }}
            - {name: DOORWARD_NODES, value: {{ include "doorward.nodes" (dict "nodes" $s3.nodes "root" .) | quote }}}
            {{- end }}
            - {name: DOORWARD_STATE, value: /state/sidecar}
            - {name: DOORWARD_CERTIFICATE, value: "/secrets/$(POD_NAME).crt"}
            - {name: DOORWARD_KEY, value: "/secrets/$(POD_NAME).key"}
            - {name: DOORWARD_AUTHORITY, value: /secrets/ca.crt}
            - {name: DOORWARD_METRICS, value: ":8476"}
          ports:
            - {name: metrics, containerPort: 8476}
          startupProbe: {httpGet: {path: /readyz, port: metrics}, periodSeconds: 2, failureThreshold: 900}
          livenessProbe: {httpGet: {path: /livez, port: metrics}, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /readyz, port: metrics}, periodSeconds: 5, timeoutSeconds: 5}
          resources: {{- toYaml $s3.sidecar.resources | nindent 12 }}
          {{- include "doorward.restricted" . | nindent 10 }}
          volumeMounts:
            - {name: sockets, mountPath: /run/doorward}
            - {name: state, mountPath: /state}
            - {name: settings, mountPath: /etc/doorward, readOnly: true}
            - {name: secrets, mountPath: /secrets, readOnly: true}
      containers:
        - name: versitygw
          image: {{ $s3.image }}
          args: [--port, ":7070", --iam-standalone-endpoint, /run/doorward/versitygw.sock, posix, /objects]
          env:
            # versitygw's own root user asks nobody: use it for nothing.
            - {name: ROOT_ACCESS_KEY, value: nobody}
            - {name: ROOT_SECRET_KEY, valueFrom: {secretKeyRef: {name: {{ include "doorward.s3RootSecret" . }}, key: root-secret}}}
          ports:
            - {name: s3, containerPort: 7070}
          readinessProbe: {tcpSocket: {port: s3}, periodSeconds: 5}
          lifecycle: {preStop: {sleep: {seconds: 5}}} # until the service sends it no more requests
          {{- with $s3.resources }}
          resources: {{- toYaml . | nindent 12 }}
          {{- end }}
          {{- include "doorward.restricted" . | nindent 10 }}
          volumeMounts:
            - {name: sockets, mountPath: /run/doorward}
            - {name: objects, mountPath: /objects}
      {{- end }}
      volumes:
        {{- if include "doorward.s3HasGateway" . }}
        - {name: forms, emptyDir: {}}
        - {name: backend, secret: {secretName: {{ include "doorward.s3RootSecret" . }}, defaultMode: 0440}}
        {{- else }}
        - {name: sockets, emptyDir: {}}
        {{- end }}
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
