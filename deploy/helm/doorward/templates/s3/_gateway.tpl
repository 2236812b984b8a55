{{- /* The containers of a pod with a gateway. The S3 server listens on loopback, so only the gateway can reach it. */ -}}
{{- define "doorward.s3BehindGateway" -}}
initContainers:
  # It starts before the gateway, and stops after it.
  {{- if include "doorward.s3IsBuiltin" . }}
  - name: objects
    {{- include "doorward.container" . | nindent 4 }}
    restartPolicy: Always
    command: [/doorward-s3]
    args: [--volume, --expire-uploads=7d, "127.0.0.1:7071", /objects]
    env:
      - {name: ROOT_SECRET_KEY, valueFrom: {secretKeyRef: {name: {{ include "doorward.s3RootSecret" . }}, key: root-secret}}}
      - {name: DOORWARD_S3_KEY, value: "nobody:$(ROOT_SECRET_KEY)"}
  {{- else }}
  - name: versitygw
    image: {{ .Values.s3.image }}
    restartPolicy: Always
    args: [--port, "127.0.0.1:7071", --keep-alive, posix, /objects]
    env:
      - {name: ROOT_ACCESS_KEY, value: nobody}
      - {name: ROOT_SECRET_KEY, valueFrom: {secretKeyRef: {name: {{ include "doorward.s3RootSecret" . }}, key: root-secret}}}
  {{- end }}
    {{- with .Values.s3.resources }}
    resources: {{- toYaml . | nindent 6 }}
    {{- end }}
    {{- include "doorward.restricted" . | nindent 4 }}
    volumeMounts:
      - {name: objects, mountPath: /objects}
containers:
  - name: gateway
    {{- include "doorward.container" . | nindent 4 }}
    args: [gateway]
    env:
      {{- include "doorward.gatewayEnv" (dict "nodes" .Values.s3.nodes "root" .) | nindent 6 }}
      - {name: DOORWARD_BACKEND, value: "http://127.0.0.1:7071"}
      - {name: DOORWARD_BACKEND_ACCESS_KEY, value: nobody}
      - {name: DOORWARD_BACKEND_KEY_FILE, value: /backend/root-secret}
      - {name: DOORWARD_READY_NEEDS_BACKEND, value: "true"}
      - {name: DOORWARD_LISTEN, value: ":7070"}
    ports:
      - {name: s3, containerPort: 7070}
      - {name: metrics, containerPort: 8476}
    startupProbe: {httpGet: {path: /readyz, port: metrics}, periodSeconds: 2, failureThreshold: 900}
    livenessProbe: {httpGet: {path: /livez, port: metrics}, timeoutSeconds: 5, failureThreshold: 6}
    readinessProbe: {httpGet: {path: /readyz, port: metrics}, periodSeconds: 5, timeoutSeconds: 5}
    lifecycle: {preStop: {sleep: {seconds: 5}}} # until the service sends it no more requests
    resources: {{- toYaml .Values.gateway.resources | nindent 6 }}
    {{- include "doorward.restricted" . | nindent 4 }}
    volumeMounts:
      - {name: state, mountPath: /state}
      - {name: forms, mountPath: /tmp}
      - {name: settings, mountPath: /etc/doorward, readOnly: true}
      - {name: backend, mountPath: /backend, readOnly: true}
      - {name: secrets, mountPath: /secrets, readOnly: true}
{{- end }}
