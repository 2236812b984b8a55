apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: doorward
spec:
  replicas: 3
  serviceName: doorward-nodes
  # All at once, because a node is ready only with a majority.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector: {matchLabels: {app: doorward}}
  template:
    metadata:
      labels: {app: doorward}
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
      topologySpreadConstraints:
        - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {app: doorward}}}
      containers:
        - name: doorward
          image: doorward
          args: [server]
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: DOORWARD_CONFIG, value: /etc/doorward/server.yaml}
            - {name: DOORWARD_DATA, value: /data/store}
            - {name: DOORWARD_LISTEN, value: ":8470"}
            - {name: DOORWARD_TLS_CERTIFICATE, value: /secrets/node.crt}
            - {name: DOORWARD_TLS_KEY, value: /secrets/node.key}
            - {name: DOORWARD_PEER_LISTEN, value: ":8471"}
            - {name: DOORWARD_PEER_ADVERTISE, value: "$(POD_NAME).doorward-nodes.$(POD_NAMESPACE).svc:8471"}
            - {name: DOORWARD_PEER_CERTIFICATE, value: /secrets/node.crt}
            - {name: DOORWARD_PEER_KEY, value: /secrets/node.key}
            - {name: DOORWARD_PEER_AUTHORITY, value: /secrets/ca.crt}
            - name: DOORWARD_JOIN
              value: "doorward-0.doorward-nodes.$(POD_NAMESPACE).svc:8471,doorward-1.doorward-nodes.$(POD_NAMESPACE).svc:8471,doorward-2.doorward-nodes.$(POD_NAMESPACE).svc:8471"
            - {name: DOORWARD_ENCRYPTION_KEY_FILE, value: /secrets/encryption.key}
            # For commands in the container.
            - {name: DOORWARD_ENDPOINT, value: "https://localhost:8470"}
            - {name: AWS_CA_BUNDLE, value: /secrets/ca.crt}
          ports:
            - {name: api, containerPort: 8470}
            - {name: peer, containerPort: 8471}
            - {name: gossip, containerPort: 8472}
            - {name: gossip-udp, containerPort: 8472, protocol: UDP}
          # A node reads its log before it answers.
          startupProbe: {httpGet: {path: /livez, port: api, scheme: HTTPS}, periodSeconds: 5, failureThreshold: 720}
          livenessProbe: {httpGet: {path: /livez, port: api, scheme: HTTPS}, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /readyz/reads, port: api, scheme: HTTPS}, periodSeconds: 5, timeoutSeconds: 5}
          lifecycle: {preStop: {sleep: {seconds: 5}}} # until the service sends it no more requests
          resources:
            requests:
              cpu: 100m
              memory: 256Mi
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: settings, mountPath: /etc/doorward, readOnly: true}
            - {name: secrets, mountPath: /secrets, readOnly: true}
            - {name: cluster, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
      volumes:
        # For the keys that sign the tokens of pods: the authority of the API server, and a token for servers that tell strangers nothing.
        - name: cluster
          projected:
            defaultMode: 0440
            sources:
              - serviceAccountToken: {path: token, expirationSeconds: 3600}
              - configMap: {name: kube-root-ca.crt, optional: true, items: [{key: ca.crt, path: ca.crt}]}
        - {name: settings, configMap: {name: doorward}}
        - {name: secrets, secret: {secretName: doorward, defaultMode: 0440}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 20Gi}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: doorward
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: doorward}}
