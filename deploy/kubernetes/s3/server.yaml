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
      terminationGracePeriodSeconds: 60
      initContainers:
        # It starts before the gateway, and stops after it.
        - name: objects
          image: doorward
          restartPolicy: Always
          command: [/doorward-s3]
          args: [--volume, --expire-uploads=7d, "127.0.0.1:7071", /objects]
          env:
            - {name: ROOT_SECRET_KEY, valueFrom: {secretKeyRef: {name: objects, key: root-secret}}}
            - {name: DOORWARD_S3_KEY, value: "nobody:$(ROOT_SECRET_KEY)"}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: objects, mountPath: /objects}
      containers:
        - name: gateway
          image: doorward
          args: [gateway]
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: DOORWARD_GATEWAY_CONFIG, value: /etc/doorward/gateway.yaml}
            - {name: DOORWARD_HTTP, value: ":8476"}
            - {name: DOORWARD_NODES, value: "doorward-nodes.doorward.svc:8471"}
            - {name: DOORWARD_STATE, value: /state/gateway}
            - {name: DOORWARD_CERTIFICATE, value: "/secrets/$(POD_NAME).crt"}
            - {name: DOORWARD_KEY, value: "/secrets/$(POD_NAME).key"}
            - {name: DOORWARD_AUTHORITY, value: /secrets/ca.crt}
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
          resources:
            requests:
              cpu: 100m
              memory: 128Mi
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: state, mountPath: /state}
            - {name: forms, mountPath: /tmp}
            - {name: settings, mountPath: /etc/doorward, readOnly: true}
            - {name: backend, mountPath: /backend, readOnly: true}
            - {name: secrets, mountPath: /secrets, readOnly: true}
      volumes:
        - {name: forms, emptyDir: {}}
        - {name: backend, secret: {secretName: objects, defaultMode: 0440}}
        - {name: settings, configMap: {name: gateway}}
        - {name: secrets, secret: {secretName: gateway, defaultMode: 0440}}
  volumeClaimTemplates:
    - metadata: {name: objects, labels: {doorward.io/s3-server: builtin}}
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
