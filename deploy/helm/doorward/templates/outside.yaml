{{- /* S3 for clients outside of the cluster. */ -}}
{{- $service := include "doorward.s3" . }}
{{- $port := 7070 }}
{{- if .Values.gateway.enabled }}{{ $service = printf "%s-gateway" (include "doorward.name" .) }}{{ $port = 8080 }}{{ end }}
{{- with .Values.ingress }}
{{- if .enabled }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ $service }}
  # ingress-nginx refuses requests of more than 1 MiB otherwise, and keeps each on its disk first. Others ignore this.
  annotations: {{ merge (dict) .annotations (dict "nginx.ingress.kubernetes.io/proxy-body-size" "0" "nginx.ingress.kubernetes.io/proxy-request-buffering" "off") | toJson }}
spec:
  {{- with .className }}
  ingressClassName: {{ . }}
  {{- end }}
  {{- if .tlsSecret }}
  tls: [{hosts: [{{ .host | quote }}], secretName: {{ .tlsSecret }}}]
  {{- end }}
  rules:
    - host: {{ required "ingress.host is empty: name the host of the S3 endpoint" .host | quote }}
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: {{ $service }}, port: {name: s3}}}}]}
{{- end }}
{{- end }}
{{- with .Values.httpRoute }}
{{- if .enabled }}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: {{ $service }}
spec:
  parentRefs: {{ toJson .parentRefs }}
  {{- with .hostnames }}
  hostnames: {{ toJson . }}
  {{- end }}
  rules:
    - backendRefs: [{name: {{ $service }}, port: {{ $port }}}]
      timeouts: {request: 0s} # Envoy Gateway and Contour otherwise end every transfer after 15 seconds
{{- end }}
{{- end }}
