# For programs. It leads to any member that is ready.
apiVersion: v1
kind: Service
metadata:
  {{- include "rldb.metadata" . | nindent 2 }}
spec:
  selector:
    {{- include "rldb.selector" . | nindent 4 }}
  ports:
    - {name: redis, port: 6379, targetPort: redis}
---
# Gives each pod its name. Members need these names before they are ready, and while they leave.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "rldb.name" . }}-members
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "rldb.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "rldb.selector" . | nindent 4 }}
  ports:
    - {name: redis, port: 6379, targetPort: redis}
    - {name: metrics, port: 9121, targetPort: metrics}
    - {name: peer, port: 16379, targetPort: peer}
    - {name: gossip, port: 26379, targetPort: gossip}
    - {name: gossip-udp, port: 26379, targetPort: gossip-udp, protocol: UDP}
