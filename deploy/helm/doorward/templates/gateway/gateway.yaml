{{- if .Values.gateway.enabled }}
{{- $name := printf "%s-gateway" (include "doorward.name" .) }}
{{- $gateway := .Values.gateway }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
data:
  gateway.yaml: |
    {{- toYaml $gateway.settings | nindent 4 }}
---
# A StatefulSet, because each pod has a certificate of its own.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
spec:
  replicas: {{ $gateway.replicas }}
  serviceName: {{ $name }}
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector: {matchLabels: {app: {{ $name }}}}
  template:
    metadata:
      labels: {app: {{ $name }}}
      annotations: {settings: {{ toYaml $gateway.settings | sha256sum }}}
    spec:
      {{- include "doorward.pod" . | nindent 6 }}
      terminationGracePeriodSeconds: 60
      {{- if not (hasKey $gateway.pod "topologySpreadConstraints") }}
      topologySpreadConstraints:
        - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {app: {{ $name }}}}}
      {{- end }}
      {{- with $gateway.pod }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
      containers:
        - name: gateway
          {{- include "doorward.container" . | nindent 10 }}
          args: [gateway]
          env:
            {{- include "doorward.gatewayEnv" (dict "nodes" $gateway.nodes "root" .) | nindent 12 }}
            - {name: DOORWARD_BACKEND, value: {{ required "gateway.backend is empty: name the URL of the S3 server" $gateway.backend | quote }}}
            - {name: DOORWARD_BACKEND_KEY_FILE, value: /backend/credentials}
            - {name: DOORWARD_LISTEN, value: ":8080"}
          ports:
            - {name: s3, containerPort: 8080}
            - {name: metrics, containerPort: 8476}
          startupProbe: {httpGet: {path: /readyz, port: metrics}, periodSeconds: 2, failureThreshold: 900}
          livenessProbe: {httpGet: {path: /livez, port: metrics}, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /readyz, port: metrics}, periodSeconds: 5, timeoutSeconds: 5}
          lifecycle: {preStop: {sleep: {seconds: 5}}} # until the service sends it no more requests
          resources: {{- toYaml $gateway.resources | nindent 12 }}
          {{- include "doorward.restricted" . | nindent 10 }}
          volumeMounts:
            - {name: state, mountPath: /state}
            - {name: forms, mountPath: /tmp}
            - {name: settings, mountPath: /etc/doorward, readOnly: true}
            - {name: backend, mountPath: /backend, readOnly: true}
            - {name: secrets, mountPath: /secrets, readOnly: true}
      volumes:
        - {name: state, emptyDir: {}}
        - {name: forms, emptyDir: {}}
        - {name: settings, configMap: {name: {{ $name }}}}
        - {name: backend, secret: {secretName: {{ required "gateway.backendSecret is empty: name a Secret with the S3 server's access key in `credentials`" $gateway.backendSecret }}, defaultMode: 0440}}
        {{- if $gateway.existingSecret }}
        - {name: secrets, secret: {secretName: {{ $gateway.existingSecret }}, defaultMode: 0440}}
        {{- else }}
        - name: secrets
          {{- include "doorward.certificates" (dict "name" $name "replicas" $gateway.replicas) | nindent 10 }}
        {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: {{ $name }}}}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
spec:
  selector: {app: {{ $name }}}
  ports:
    - {name: s3, port: 8080, targetPort: s3}
{{- end }}
