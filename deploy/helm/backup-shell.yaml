# A shell on the volume of the backups, for `kubectl cp`: docs/kubernetes-backups.md. Use the IDs of podSecurityContext, if you have set it.
apiVersion: v1
kind: Pod
metadata:
  name: backup-shell
spec:
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 1
  securityContext: {runAsNonRoot: true, runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
  containers:
    - name: shell
      image: busybox:1.37
      command: [sleep, 1d]
      securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
      volumeMounts: [{name: backups, mountPath: /backups}]
  volumes:
    - {name: backups, persistentVolumeClaim: {claimName: doorward-backups}}
