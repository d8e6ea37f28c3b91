{{- $scheme := include "kith.adminScheme" . -}}
{{- /* An unready standby would stop every rollout. A ready one gets requests, so it has to forward them. */ -}}
{{- $forwards := dig "http" "routing" "enabled" false (include "kith.config" . | fromYaml) -}}
{{- $ready := "/readyz" -}}
{{- if and (include "kith.hasStandbys" .) $forwards }}{{ $ready = "/readyz?standby=ok" }}{{ end -}}
{{- $level := include "kith.installedLevel" . -}}
{{- if hasKey .Values.config "compatibility" }}{{ $level = "" }}{{ end -}}
{{- range .Values.env }}{{ if eq .name "KITH_COMPATIBILITY" }}{{ $level = "" }}{{ end }}{{ end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "kith.metadata" . | nindent 2 }}
spec:
  serviceName: {{ include "kith.name" . }}-members
  replicas: {{ .Values.replicaCount }}
  # After a full stop each node waits for the members that its journal names, so they must start together.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "kith.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "kith.labels" . | nindent 8 }}
        {{- with .Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      annotations:
        checksum/config: {{ include "kith.config" . | sha256sum | quote }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      serviceAccountName: {{ include "kith.name" . }}
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      securityContext: {{- toYaml .Values.podSecurityContext | nindent 8 }}
      imagePullSecrets: {{- toYaml .Values.imagePullSecrets | nindent 8 }}
      nodeSelector: {{- toYaml .Values.nodeSelector | nindent 8 }}
      tolerations: {{- toYaml .Values.tolerations | nindent 8 }}
      affinity: {{- toYaml .Values.affinity | nindent 8 }}
      topologySpreadConstraints:
        {{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
        - topologyKey: {{ . }}
          maxSkew: 1
          whenUnsatisfiable: {{ $.Values.whenUnsatisfiable }}
          labelSelector:
            matchLabels: {{- include "kith.selector" $ | nindent 14 }}
        {{- end }}
      containers:
        - name: kith
          image: {{ include "kith.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [run]
          env:
            - name: KITH_NODE_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_IP
              valueFrom: { fieldRef: { fieldPath: status.podIP } }
            - name: KITH_SECRET_PROVIDER
              value: {{ .Values.secrets.provider | default "credentials:///etc/kith-secrets" | quote }}
            {{- with $level }}
            - name: KITH_COMPATIBILITY
              value: {{ . | quote }}
            {{- end }}
            {{- with .Values.env }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            {{- range $name, $port := .Values.ports }}
            - { name: {{ $name }}, containerPort: {{ $port }} }
            {{- end }}
          startupProbe:
            httpGet: { path: /startupz, port: admin, scheme: {{ $scheme }} }
            periodSeconds: 1
            failureThreshold: 300
          readinessProbe:
            httpGet: { path: {{ $ready | quote }}, port: admin, scheme: {{ $scheme }} }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          livenessProbe:
            httpGet: { path: /livez, port: admin, scheme: {{ $scheme }} }
            periodSeconds: 10
            timeoutSeconds: 5
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext: {{- toYaml .Values.securityContext | nindent 12 }}
          volumeMounts:
            - { name: config, mountPath: /etc/kith, readOnly: true }
            - { name: state, mountPath: /var/lib/kith }
            - { name: run, mountPath: /run/kith }
            {{- if not .Values.secrets.provider }}
            - { name: secrets, mountPath: /etc/kith-secrets, readOnly: true }
            {{- end }}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - name: config
          configMap: { name: {{ include "kith.name" . }} }
        - name: run
          emptyDir: { medium: Memory, sizeLimit: 1Mi }
        {{- if not .Values.secrets.provider }}
        - name: secrets
          secret: { secretName: {{ include "kith.secretName" . }}, defaultMode: 288 } # 0440
        {{- end }}
        {{- if not .Values.persistence.enabled }}
        - name: state
          emptyDir: {}
        {{- end }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  {{- if .Values.persistence.enabled }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: { name: state }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests: { storage: {{ .Values.persistence.size }} }
  {{- end }}
