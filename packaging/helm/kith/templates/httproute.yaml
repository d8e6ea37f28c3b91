{{- if (.Values.httpRoute).enabled }}
{{- $route := .Values.httpRoute }}
{{- if not $route.parentRefs }}{{ fail "httpRoute.parentRefs needs a Gateway" }}{{ end }}
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {{- include "kith.metadata" . | nindent 2 }}
  annotations: {{- toYaml ($route.annotations | default dict) | nindent 4 }}
spec:
  {{- pick $route "parentRefs" "hostnames" | toYaml | nindent 2 }}
  rules:
    {{- $backend := dict "name" (include "kith.name" .) "port" .Values.service.port }}
    {{- range $route.rules | default (list dict) }}
    {{- /* Envoy's default would cut streams after 15 s. */}}
    {{- $rule := merge (deepCopy .) (dict "backendRefs" (list $backend) "timeouts" (dict "request" "0s")) }}
    {{- if and (hasKey . "timeouts") (not .timeouts) }}{{ $rule = omit $rule "timeouts" }}{{ end }}
    - {{ toJson $rule }}
    {{- end }}
{{- end }}
