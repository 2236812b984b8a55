{{- if .Values.backup.enabled }}
{{- $name := include "doorward.name" . }}
{{- $secret := .Values.backup.existingSecret | default (printf "%s-backup" $name) }}
# The templates of the jobs of a restore: docs/kubernetes-backups.md. load-backup reads a backup from standard input.
# restore reads the claim of the backups instead, so it needs a node that can mount both claims.
{{- $jobs := dict "load-backup" 0 "restore" 0 }}
{{- range $i := untilStep 1 (int .Values.store.replicas) 1 }}{{ $_ := set $jobs (printf "set-aside-%d" $i) $i }}{{ end }}
{{- range $job, $i := $jobs }}
{{- with $ }}
{{- if ne $job "load-backup" }}
---
{{- end }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}-{{ $job }}
spec:
  suspend: true
  schedule: "0 0 1 1 *" # one is needed, and never used
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
        spec:
          restartPolicy: Never
          {{- include "doorward.pod" . | nindent 10 }}
          {{- with (.Values.store.pod).tolerations }}
          tolerations: {{ toJson . }}
          {{- end }}
          containers:
            - name: restore
              {{- include "doorward.container" . | nindent 14 }}
              {{- if $i }}
              args: [cluster, set-aside]
              {{- else if eq $job "load-backup" }}
              args: [backup, restore, /dev/stdin, --replace-store, --passphrase-file, /backup/passphrase]
              stdin: true
              stdinOnce: true
              {{- else }}
              args: [backup, restore, /backups, --replace-store, --passphrase-file, /backup/passphrase]
              {{- end }}
              env:
                - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
                - {name: DOORWARD_DATA, value: /data/store}
                - {name: DOORWARD_LISTEN, value: "127.0.0.1:8470"}
                - {name: DOORWARD_PEER_LISTEN, value: ":8471"}
                - {name: DOORWARD_PEER_ADVERTISE, value: "{{ $name }}-{{ $i }}.{{ $name }}-nodes.$(POD_NAMESPACE).svc:8471"}
                - {name: DOORWARD_PEER_CERTIFICATE, value: /secrets/node.crt}
                - {name: DOORWARD_PEER_KEY, value: /secrets/node.key}
                - {name: DOORWARD_PEER_AUTHORITY, value: /secrets/ca.crt}
                - {name: DOORWARD_ENCRYPTION_KEY_FILE, value: /secrets/encryption.key}
              {{- include "doorward.restricted" . | nindent 14 }}
              volumeMounts:
                - {name: data, mountPath: /data}
                {{- if eq $job "restore" }}
                - {name: backups, mountPath: /backups, readOnly: true}
                {{- end }}
                {{- if not $i }}
                - {name: backup, mountPath: /backup, readOnly: true}
                {{- end }}
                - {name: secrets, mountPath: /secrets, readOnly: true}
          volumes:
            - {name: data, persistentVolumeClaim: {claimName: data-{{ $name }}-{{ $i }}}}
            {{- if eq $job "restore" }}
            - {name: backups, persistentVolumeClaim: {claimName: {{ $name }}-backups}}
            {{- end }}
            {{- if not $i }}
            - {name: backup, secret: {secretName: {{ $secret }}, defaultMode: 0440}}
            {{- end }}
            {{- if .Values.store.existingSecret }}
            - {name: secrets, secret: {secretName: {{ .Values.store.existingSecret }}, defaultMode: 0440}}
            {{- else }}
            - name: secrets
              {{- include "doorward.nodeSecrets" . | nindent 14 }}
            {{- end }}
{{- end }}
{{- end }}
{{- end }}
