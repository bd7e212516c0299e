apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "rldb.metadata" . | nindent 2 }}
---
# A member that stops reads the size of its StatefulSet, to tell scaling down from a restart.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "rldb.metadata" . | nindent 2 }}
rules:
  - apiGroups: [apps]
    resources: [statefulsets/scale]
    resourceNames: [{{ include "rldb.name" . }}]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "rldb.metadata" . | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "rldb.name" . }}
subjects:
  - kind: ServiceAccount
    name: {{ include "rldb.name" . }}
    namespace: {{ .Release.Namespace | quote }}
