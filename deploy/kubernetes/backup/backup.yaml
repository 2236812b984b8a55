apiVersion: batch/v1
kind: CronJob
metadata:
  name: doorward-backup
spec:
  schedule: "0 3 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      template:
        metadata: {labels: {app: doorward-backup}}
        spec:
          restartPolicy: Never
          # Kubernetes would set variables such as DOORWARD_PORT.
          enableServiceLinks: false
          automountServiceAccountToken: false
          securityContext:
            fsGroup: 65532
            fsGroupChangePolicy: OnRootMismatch
            runAsGroup: 65532
            runAsNonRoot: true
            runAsUser: 65532
            seccompProfile:
              type: RuntimeDefault
          containers:
            - name: backup
              image: doorward
              args: [backup, save, "/backups/$(POD_NAME).age", --passphrase-file, /secrets/passphrase, --keep, "30"]
              env:
                - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
                - {name: DOORWARD_ENDPOINT, value: "https://doorward:8470"}
                - {name: AWS_CA_BUNDLE, value: /secrets/ca.crt}
                - {name: AWS_ACCESS_KEY_ID, value: backup}
                - {name: AWS_SECRET_ACCESS_KEY, valueFrom: {secretKeyRef: {name: doorward-backup, key: secret-key}}}
              securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
              volumeMounts:
                - {name: backups, mountPath: /backups}
                - {name: secrets, mountPath: /secrets, readOnly: true}
          volumes:
            - {name: backups, persistentVolumeClaim: {claimName: doorward-backups}}
            - name: secrets
              secret: {secretName: doorward-backup, defaultMode: 0440, items: [{key: passphrase, path: passphrase}, {key: ca.crt, path: ca.crt}]}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: doorward-backups
  annotations: {helm.sh/resource-policy: keep}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 20Gi}}
