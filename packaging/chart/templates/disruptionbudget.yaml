apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "rldb.metadata" . | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "rldb.selector" . | nindent 6 }}
