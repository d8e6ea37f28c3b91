{{- if not (include "kith.hasConfigInPod" .) }}
apiVersion: v1
kind: ConfigMap
metadata: {{- include "kith.metadata" . | nindent 2 }}
data:
  kith.yaml: |
    {{- include "kith.config" . | nindent 4 }}
{{- end }}
{{- if include "kith.hasNewDefaults" . }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "kith.name" . }}-size
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "kith.labels" . | nindent 4 }}
data:
  pods: {{ .Values.replicaCount | max 1 | quote }}
{{- end }}
