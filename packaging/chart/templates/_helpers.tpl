{{/* The name of most objects. Kubernetes adds 11 characters to a StatefulSet's name in a label of at most 63. */}}
{{- define "rldb.name" -}}
{{- $name := contains "rldb" .Release.Name | ternary .Release.Name (printf "%s-rldb" .Release.Name) -}}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,51}$" $name) -}}
{{- fail (printf "the name %s must begin with a letter, and have no dots and at most 52 characters" $name) -}}
{{- end -}}
{{- $name -}}
{{- end -}}

{{/* The domain in which each pod has its name. */}}
{{- define "rldb.domain" -}}
{{ include "rldb.name" . }}-members.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- define "rldb.selector" -}}
app.kubernetes.io/name: rldb
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "rldb.labels" -}}
{{ include "rldb.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end -}}

{{- define "rldb.metadata" -}}
name: {{ include "rldb.name" . }}
namespace: {{ .Release.Namespace | quote }}
labels:
  {{- include "rldb.labels" . | nindent 2 }}
{{- end -}}

{{/* The config file. It must not depend on replicas, because a change of it restarts all members. */}}
{{- define "rldb.config" -}}
{{- $join := list -}}
{{- range until 3 -}}
{{- $join = append $join (printf "%s-%d.%s:6379" (include "rldb.name" $) . (include "rldb.domain" $)) -}}
{{- end -}}
{{- $own := dict "bind" (list "*" "-::*") "port" 6379 "metrics-port" 9121 "cluster-enabled" true "join" $join -}}
{{- if .Values.tls.secret -}}
{{- $_ := set $own "port" 0 -}}
{{- $own = merge $own (dict "tls-port" 6379 "tls-cluster" true "tls-auth-clients" .Values.tls.authClients) -}}
{{- $own = merge $own (dict "tls-cert" "/tls/tls.crt" "tls-key" "/tls/tls.key" "tls-ca" "/tls/ca.crt") -}}
{{- end -}}
{{- $reserved := list "dir" "requirepass" "cluster-secret" "advertise" "kubernetes-pod" "tls-port" "peer-port" "cluster-port" "gossip-port" -}}
{{- range $key, $value := .Values.settings -}}
{{- if has $key (list "masterauth" "primaryauth" "cluster-second-secret") -}}
{{- fail (printf "settings.%s would be in a ConfigMap: put it into the Secret, and name its file in env" $key) -}}
{{- end -}}
{{- if or (hasKey $own $key) (has $key $reserved) -}}
{{- fail (printf "settings.%s cannot be given, because the chart sets it" $key) -}}
{{- end -}}
{{- $_ := set $own $key $value -}}
{{- end -}}
{{- if lt (int .Values.replicas) (int (get $own "n" | default 3)) -}}
{{- fail "replicas must be at least settings.n" -}}
{{- end -}}
{{- toPrettyJson $own -}}
{{- end -}}
