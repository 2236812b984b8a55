# The built-in S3 server behind a gateway: deploy/kubernetes/README.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: s3
resources: [namespace.yaml, server.yaml]
images:
  - {name: doorward, newName: registry.example.org/doorward, newTag: latest}
configMapGenerator:
  - {name: gateway, files: [gateway.yaml]}
secretGenerator:
  - name: gateway
    files: [secrets/ca.crt, secrets/s3-0.crt, secrets/s3-0.key]
    options: {disableNameSuffixHash: true}
  - name: objects
    files: [secrets/root-secret]
    options: {disableNameSuffixHash: true}
