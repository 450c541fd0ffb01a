{{- define "till.placement" -}}
{{- with .Values.excludedNodes -}}
affinity:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms:
        - matchExpressions:
            - {key: kubernetes.io/hostname, operator: NotIn, values: {{ toJson . }}}
{{- end }}
{{- end }}

{{- define "till.container" -}}
name: till
image: {{ .Values.image }}:{{ .Chart.AppVersion }}
envFrom:
  - secretRef:
      name: till
{{- end }}
