{{- if .Values.console.enabled }}
{{- $selector := include "redpoll.podLabels" (dict "root" . "component" "console") }}
{{- $script := printf "exec cluster-cli console %s%s" (include "redpoll.clusterOptions" .) (ternary " --read-only" "" .Values.console.readOnly) }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "redpoll.fullname" . }}-console
  labels:
    {{- include "redpoll.labels" . | nindent 4 }}
    app.kubernetes.io/component: console
spec:
  # Sessions and samples are in the memory of this pod.
  replicas: 1
  selector:
    matchLabels:
      {{- $selector | nindent 6 }}
  template:
    metadata:
      labels:
        {{- $selector | nindent 8 }}
    spec:
      {{- include "redpoll.toolPod" (dict "root" . "name" "console" "script" $script "server" .Values.console) | nindent 6 }}
{{- end }}
