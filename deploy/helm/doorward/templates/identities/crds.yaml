{{- if and .Values.identities.namespaces .Values.identities.crds }}
{{- $names := dict "type" "array" "items" (dict "type" "string") }}
{{- $text := dict "type" "string" }}
{{- $policy := dict "type" "object" "x-kubernetes-preserve-unknown-fields" true }}
{{- $specs := dict
  "Policy" (dict "plural" "policies" "required" (list "document") "fields" (dict "description" $text "document" $policy))
  "Group" (dict "plural" "groups" "fields" (dict "policies" $names))
  "Role" (dict "plural" "roles" "required" (list "trustPolicy") "fields" (dict "description" $text "trustPolicy" $policy "policies" $names))
  "User" (dict "plural" "users" "fields" (dict "groups" $names "policies" $names "disabled" (dict "type" "boolean")))
  "AccessKey" (dict "plural" "accesskeys" "fields" (dict "user" $text "bucket" $text "prefix" $text
    "access" (dict "type" "array" "items" (dict "type" "string" "enum" (list "read" "write" "delete" "versions")))
    "expires" (dict "type" "string" "format" "date-time") "rotateEvery" (dict "type" "string" "pattern" "^[0-9]+h$") "secretName" $text))
}}
{{- range $kind, $spec := $specs }}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: {{ $spec.plural }}.doorward.io
  annotations: {helm.sh/resource-policy: keep} # or `helm uninstall` would delete every resource, and so every identity
spec:
  group: doorward.io
  scope: Namespaced
  names: {kind: {{ $kind }}, plural: {{ $spec.plural }}, singular: {{ lower $kind }}}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      additionalPrinterColumns:
        - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
        - {name: Message, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].message'}
      schema:
        openAPIV3Schema:
          type: object
          {{- with $spec.required }}
          required: [spec]
          {{- end }}
          properties:
            spec:
              type: object
              {{- with $spec.required }}
              required: {{ toJson . }}
              {{- end }}
              properties: {{ toJson $spec.fields }}
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
              default: {observedGeneration: -1} # or Helm and Flux would consider a new resource ready
{{- end }}
{{- end }}
