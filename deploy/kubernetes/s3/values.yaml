# server.yaml is what the Helm chart makes of these values.
store: {enabled: false}
s3: {name: s3, nodes: ["doorward-nodes.doorward.svc:8471"], existingSettings: gateway, existingSecret: gateway, existingRootSecret: objects}
