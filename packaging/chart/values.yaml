# docs/kubernetes.md explains these values.

# Members; at least 3. Scaling down hands the data over.
replicas: 3

image:
  repository: "" # required: where you have pushed the image
  tag: "" # the chart's appVersion if it is empty
  pullPolicy: IfNotPresent
  pullSecrets: [] # names

# Required: the name of a Secret with the keys password and cluster-secret.
secret: ""

tls:
  # The name of a Secret with the keys tls.crt, tls.key and ca.crt. It turns on TLS for clients and between members.
  secret: ""
  # Whether clients need a certificate: "yes", "no" or "optional".
  authClients: "no"

# Settings as in rldb --help, such as {maxmemory: 1gb, engine: lsm}. A change restarts the members one by one.
settings:
  forward: all

# More variables, in the form of a container's env.
env: []

storage:
  size: 10Gi
  className: "" # the cluster's default if it is empty

resources:
  requests: {cpu: 500m, memory: 2Gi}
  limits: {memory: 2Gi}

zones:
  # The pod's label with its zone. Kubernetes 1.35 and later copy this one from the machine. "" for no zones.
  label: topology.kubernetes.io/zone
  # DoNotSchedule leaves a pod pending if it would make the zones uneven.
  whenUnsatisfiable: ScheduleAnyway

# Whether no two members may run on one machine. With false that is only preferred.
separateMachines: false

# The longest time for a start, which includes the recovery after a crash.
startSeconds: 3600
# The longest time for a stop, which includes handing the data over when scaling down.
stopSeconds: 3600
# The time for which a pod goes on serving after it has been taken out of the service.
drainSeconds: 5

clusterDomain: cluster.local
podAnnotations: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
