apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "rldb.metadata" . | nindent 2 }}
data:
  rldb.json: |
    {{- include "rldb.config" . | nindent 4 }}
