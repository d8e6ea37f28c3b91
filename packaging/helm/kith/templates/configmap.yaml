{{- if not (include "kith.hasConfigInPod" .) }}
apiVersion: v1
kind: ConfigMap
metadata: {{- include "kith.metadata" . | nindent 2 }}
data:
  kith.yaml: |
    {{- include "kith.config" . | nindent 4 }}
{{- end }}
