{{- /*
`helm rollback` applies an earlier manifest, and would bring a replaced key back. So from level 0.4 a Secret with
generated keys is a hook, which no rollback runs. The hook is rendered only when the Secret lacks something, and it
keeps what is there. Helm deletes the Secret before it makes the new one, so a name that the server would
refuse fails here, and a Secret that is gone is not replaced by new keys.
*/ -}}
{{- if not (or .Values.secrets.existingSecret .Values.secrets.provider) }}
{{- $former := lookup "v1" "Secret" .Release.Namespace (include "kith.name" .) }}
{{- $formerData := $former.data | default dict }}
{{- $data := dict }}
{{- range $name, $value := .Values.secrets.extra }}
{{- if not (regexMatch `^\.?[-\w][-.\w]{0,252}$` $name) }}{{ fail (printf "secrets.extra: %q is no key of a Secret" $name) }}{{ end }}
{{- $_ := set $data $name ($value | b64enc) }}
{{- end }}
{{- $generated := dict }}
{{- range list "master-key" "mesh-key" "journal-key" }}
{{- if not (hasKey $data .) }}{{ $_ := set $generated . (get $formerData . | default (randBytes 48 | sha256sum | b64enc)) }}{{ end }}
{{- end }}
{{- $pods := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "kith.name" .) | toJson }}
{{- if and $generated (not $former) (contains "EXPECTED_PODS" $pods) (contains (printf `"secretName":%q` (include "kith.name" .)) $pods) }}
{{- fail (printf "the Secret %s is gone, and new keys could not read the volumes: after a failed upgrade, apply it from `helm get hooks --revision N`" (include "kith.name" .)) }}
{{- end }}
{{- /* The volumes outlive the release, and cannot be read without these keys. */}}
{{- $annotations := dict "helm.sh/resource-policy" "keep" }}
{{- with include "kith.installedLevel" . }}{{ $_ := set $annotations "kith/compatibility" . }}{{ end }}
{{- $labels := include "kith.labels" . | fromYaml }}
{{- $isHook := not (empty (include "kith.hasNewDefaults" .)) }}
{{- if kindIs "bool" .Values.secrets.hook }}{{ $isHook = .Values.secrets.hook }}{{ end }}
{{- $isHook = and $isHook (not (empty $generated)) }}
{{- $data = merge $data $generated }}
{{- if $isHook }}
{{- if and $former (ne (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $former) .Release.Name) }}
{{- fail (printf "the Secret %s is not of this release: name it in secrets.existingSecret" $former.metadata.name) }}
{{- end }}
{{- $data = mergeOverwrite (deepCopy $formerData) $data }}
{{- $owner := dict "meta.helm.sh/release-name" .Release.Name "meta.helm.sh/release-namespace" .Release.Namespace }}
{{- $annotations = merge $annotations $owner (dict "helm.sh/hook" "pre-install,pre-upgrade") (dig "metadata" "annotations" dict $former) }}
{{- $labels = merge $labels (dig "metadata" "labels" dict $former) }}
{{- end }}
{{- if not (and $isHook (deepEqual $data $formerData)) }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "kith.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- toYaml $labels | nindent 4 }}
  annotations: {{- toYaml $annotations | nindent 4 }}
type: Opaque
data: {{- toYaml $data | nindent 2 }}
{{- end }}
{{- end }}
