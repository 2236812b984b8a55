{{- if .Values.backup.enabled }}
{{- $name := include "doorward.name" . }}
{{- $secret := .Values.backup.existingSecret | default (printf "%s-backup" $name) }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}-backup
spec:
  schedule: {{ .Values.backup.schedule | quote }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      template:
        metadata: {labels: {app: {{ $name }}-backup}}
        spec:
          restartPolicy: Never
          {{- include "doorward.pod" . | nindent 10 }}
          containers:
            - name: backup
              {{- include "doorward.container" . | nindent 14 }}
              args: [backup, save, "/backups/$(POD_NAME).age", --passphrase-file, /secrets/passphrase, --keep, {{ .Values.backup.keep | quote }}]
              env:
                - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
                - {name: DOORWARD_ENDPOINT, value: "https://{{ $name }}:8470"}
                - {name: AWS_CA_BUNDLE, value: /secrets/ca.crt}
                - {name: AWS_ACCESS_KEY_ID, value: backup}
                - {name: AWS_SECRET_ACCESS_KEY, valueFrom: {secretKeyRef: {name: {{ $secret }}, key: secret-key}}}
              {{- include "doorward.restricted" . | nindent 14 }}
              volumeMounts:
                - {name: backups, mountPath: /backups}
                - {name: secrets, mountPath: /secrets, readOnly: true}
          volumes:
            - {name: backups, persistentVolumeClaim: {claimName: {{ $name }}-backups}}
            - name: secrets
              secret: {secretName: {{ $secret }}, defaultMode: 0440, items: [{key: passphrase, path: passphrase}, {key: ca.crt, path: ca.crt}]}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $name }}-backups
  annotations: {helm.sh/resource-policy: keep}
spec:
  {{- include "doorward.claim" .Values.backup.storage | nindent 2 }}
{{- end }}
