{{- if not (or .Values.secrets.existingSecret .Values.secrets.provider) }}
{{- $former := (lookup "v1" "Secret" .Release.Namespace (include "kith.name" .)).data | default dict }}
apiVersion: v1
kind: Secret
metadata: {{- include "kith.metadata" . | nindent 2 }}
  annotations:
    # The volumes outlive the release, and cannot be read without these keys.
    helm.sh/resource-policy: keep
    {{- with include "kith.installedLevel" . }}
    kith/compatibility: {{ . | quote }}
    {{- end }}
type: Opaque
data:
  {{- range $name := list "master-key" "mesh-key" "journal-key" }}
  {{- if not (hasKey $.Values.secrets.extra $name) }}
  {{ $name }}: {{ get $former $name | default (randBytes 48 | sha256sum | b64enc) | quote }}
  {{- end }}
  {{- end }}
  {{- range $name, $value := .Values.secrets.extra }}
  {{ $name | quote }}: {{ $value | b64enc | quote }}
  {{- end }}
{{- end }}
