apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: s3
spec:
  replicas: 1
  serviceName: s3
  selector: {matchLabels: {app: s3}}
  template:
    metadata:
      labels: {app: s3}
    spec:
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
      initContainers:
        # It starts before the S3 server, stops after it, and answers processes of its own user.
        - name: sidecar
          image: doorward
          restartPolicy: Always
          args: [sidecar]
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: DOORWARD_SIDECAR_CONFIG, value: /etc/doorward/sidecar.yaml}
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
          resources:
            requests:
              cpu: 100m
              memory: 128Mi
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: sockets, mountPath: /run/doorward}
            - {name: state, mountPath: /state}
            - {name: settings, mountPath: /etc/doorward, readOnly: true}
            - {name: secrets, mountPath: /secrets, readOnly: true}
      containers:
        - name: versitygw
          image: versity/versitygw:v1.8.0
          args: [--port, ":7070", --iam-standalone-endpoint, /run/doorward/versitygw.sock, posix, /objects]
          env:
            # versitygw's own root user asks nobody: use it for nothing.
            - {name: ROOT_ACCESS_KEY, value: nobody}
            - {name: ROOT_SECRET_KEY, valueFrom: {secretKeyRef: {name: versitygw, key: root-secret}}}
          ports:
            - {name: s3, containerPort: 7070}
          readinessProbe: {tcpSocket: {port: s3}, periodSeconds: 5}
          lifecycle: {preStop: {sleep: {seconds: 5}}} # until the service sends it no more requests
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: sockets, mountPath: /run/doorward}
            - {name: objects, mountPath: /objects}
      volumes:
        - {name: sockets, emptyDir: {}}
        - {name: settings, configMap: {name: sidecar}}
        - {name: secrets, secret: {secretName: sidecar, defaultMode: 0440}}
  volumeClaimTemplates:
    - metadata: {name: objects}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 100Gi}}
    - metadata: {name: state}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 2Gi}}
---
apiVersion: v1
kind: Service
metadata:
  name: s3
spec:
  selector: {app: s3}
  ports:
    - {name: s3, port: 7070, targetPort: s3}
