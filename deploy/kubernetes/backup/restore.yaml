# The templates of the jobs of a restore: docs/kubernetes-backups.md. load-backup reads a backup from standard input.
# restore reads the claim of the backups instead, so it needs a node that can mount both claims.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: doorward-load-backup
spec:
  suspend: true
  schedule: "0 0 1 1 *" # one is needed, and never used
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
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
            - name: restore
              image: doorward
              args: [backup, restore, /dev/stdin, --replace-store, --passphrase-file, /backup/passphrase]
              stdin: true
              stdinOnce: true
              env:
                - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
                - {name: DOORWARD_DATA, value: /data/store}
                - {name: DOORWARD_LISTEN, value: "127.0.0.1:8470"}
                - {name: DOORWARD_PEER_LISTEN, value: ":8471"}
                - {name: DOORWARD_PEER_ADVERTISE, value: "doorward-0.doorward-nodes.$(POD_NAMESPACE).svc:8471"}
                - {name: DOORWARD_PEER_CERTIFICATE, value: /secrets/node.crt}
                - {name: DOORWARD_PEER_KEY, value: /secrets/node.key}
                - {name: DOORWARD_PEER_AUTHORITY, value: /secrets/ca.crt}
                - {name: DOORWARD_ENCRYPTION_KEY_FILE, value: /secrets/encryption.key}
              securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
              volumeMounts:
                - {name: data, mountPath: /data}
                - {name: backup, mountPath: /backup, readOnly: true}
                - {name: secrets, mountPath: /secrets, readOnly: true}
          volumes:
            - {name: data, persistentVolumeClaim: {claimName: data-doorward-0}}
            - {name: backup, secret: {secretName: doorward-backup, defaultMode: 0440}}
            - {name: secrets, secret: {secretName: doorward, defaultMode: 0440}}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: doorward-restore
spec:
  suspend: true
  schedule: "0 0 1 1 *" # one is needed, and never used
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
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
            - name: restore
              image: doorward
              args: [backup, restore, /backups, --replace-store, --passphrase-file, /backup/passphrase]
              env:
                - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
                - {name: DOORWARD_DATA, value: /data/store}
                - {name: DOORWARD_LISTEN, value: "127.0.0.1:8470"}
                - {name: DOORWARD_PEER_LISTEN, value: ":8471"}
                - {name: DOORWARD_PEER_ADVERTISE, value: "doorward-0.doorward-nodes.$(POD_NAMESPACE).svc:8471"}
                - {name: DOORWARD_PEER_CERTIFICATE, value: /secrets/node.crt}
                - {name: DOORWARD_PEER_KEY, value: /secrets/node.key}
                - {name: DOORWARD_PEER_AUTHORITY, value: /secrets/ca.crt}
                - {name: DOORWARD_ENCRYPTION_KEY_FILE, value: /secrets/encryption.key}
              securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
              volumeMounts:
                - {name: data, mountPath: /data}
                - {name: backups, mountPath: /backups, readOnly: true}
                - {name: backup, mountPath: /backup, readOnly: true}
                - {name: secrets, mountPath: /secrets, readOnly: true}
          volumes:
            - {name: data, persistentVolumeClaim: {claimName: data-doorward-0}}
            - {name: backups, persistentVolumeClaim: {claimName: doorward-backups}}
            - {name: backup, secret: {secretName: doorward-backup, defaultMode: 0440}}
            - {name: secrets, secret: {secretName: doorward, defaultMode: 0440}}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: doorward-set-aside-1
spec:
  suspend: true
  schedule: "0 0 1 1 *" # one is needed, and never used
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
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
            - name: restore
              image: doorward
              args: [cluster, set-aside]
              env:
                - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
                - {name: DOORWARD_DATA, value: /data/store}
                - {name: DOORWARD_LISTEN, value: "127.0.0.1:8470"}
                - {name: DOORWARD_PEER_LISTEN, value: ":8471"}
                - {name: DOORWARD_PEER_ADVERTISE, value: "doorward-1.doorward-nodes.$(POD_NAMESPACE).svc:8471"}
                - {name: DOORWARD_PEER_CERTIFICATE, value: /secrets/node.crt}
                - {name: DOORWARD_PEER_KEY, value: /secrets/node.key}
                - {name: DOORWARD_PEER_AUTHORITY, value: /secrets/ca.crt}
                - {name: DOORWARD_ENCRYPTION_KEY_FILE, value: /secrets/encryption.key}
              securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
              volumeMounts:
                - {name: data, mountPath: /data}
                - {name: secrets, mountPath: /secrets, readOnly: true}
          volumes:
            - {name: data, persistentVolumeClaim: {claimName: data-doorward-1}}
            - {name: secrets, secret: {secretName: doorward, defaultMode: 0440}}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: doorward-set-aside-2
spec:
  suspend: true
  schedule: "0 0 1 1 *" # one is needed, and never used
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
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
            - name: restore
              image: doorward
              args: [cluster, set-aside]
              env:
                - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
                - {name: DOORWARD_DATA, value: /data/store}
                - {name: DOORWARD_LISTEN, value: "127.0.0.1:8470"}
                - {name: DOORWARD_PEER_LISTEN, value: ":8471"}
                - {name: DOORWARD_PEER_ADVERTISE, value: "doorward-2.doorward-nodes.$(POD_NAMESPACE).svc:8471"}
                - {name: DOORWARD_PEER_CERTIFICATE, value: /secrets/node.crt}
                - {name: DOORWARD_PEER_KEY, value: /secrets/node.key}
                - {name: DOORWARD_PEER_AUTHORITY, value: /secrets/ca.crt}
                - {name: DOORWARD_ENCRYPTION_KEY_FILE, value: /secrets/encryption.key}
              securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
              volumeMounts:
                - {name: data, mountPath: /data}
                - {name: secrets, mountPath: /secrets, readOnly: true}
          volumes:
            - {name: data, persistentVolumeClaim: {claimName: data-doorward-2}}
            - {name: secrets, secret: {secretName: doorward, defaultMode: 0440}}
