{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {{- include "kith.metadata" . | nindent 2 }}
    {{- with .Values.serviceMonitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  jobLabel: app.kubernetes.io/name # job="kith", which the alert rules select
  selector:
    matchLabels: {{- include "kith.selector" . | nindent 6 }}
      app.kubernetes.io/component: members
  endpoints:
    - port: admin
      interval: {{ .Values.serviceMonitor.interval }}
      scheme: {{ include "kith.adminScheme" . | lower }}
      {{- with pick .Values.serviceMonitor "scrapeTimeout" "relabelings" "metricRelabelings" }}{{ toYaml . | nindent 6 }}{{ end }}
      {{- with .Values.serviceMonitor.tlsConfig }}
      tlsConfig: {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
