{{- $repository := required "image.repository must say where the image is" .Values.image.repository -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "rldb.metadata" . | nindent 2 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ include "rldb.name" . }}-members
  # No member is ready alone, so they start together. An update still takes one at a time.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
  minReadySeconds: 10
  selector:
    matchLabels:
      {{- include "rldb.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "rldb.labels" . | nindent 8 }}
      annotations:
        checksum/config: {{ include "rldb.config" . | sha256sum | quote }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ include "rldb.name" . }}
      automountServiceAccountToken: true
      terminationGracePeriodSeconds: {{ int .Values.stopSeconds }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ quote . }}
        {{- end }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ quote . }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "rldb.selector" . | nindent 14 }}
        {{- with .Values.zones.label }}
        - topologyKey: {{ quote . }}
          maxSkew: 1
          whenUnsatisfiable: {{ $.Values.zones.whenUnsatisfiable }}
          labelSelector:
            matchLabels:
              {{- include "rldb.selector" $ | nindent 14 }}
        {{- end }}
      {{- if .Values.separateMachines }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  {{- include "rldb.selector" . | nindent 18 }}
      {{- end }}
      containers:
        - name: rldb
          image: {{ printf "%s:%s" $repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [/rldb]
          # Commands that are run in the container get the same settings from these.
          env:
            - {name: RLDB_CONFIG, value: /config/rldb.json}
            # The volume's top directory belongs to root, and may have lost+found.
            - {name: RLDB_DIR, value: /data/rldb}
            - {name: RLDB_REQUIREPASS_FILE, value: /secret/password}
            - {name: RLDB_CLUSTER_SECRET_FILE, value: /secret/cluster-secret}
            - name: RLDB_KUBERNETES_POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: RLDB_ADVERTISE
              value: $(RLDB_KUBERNETES_POD).{{ include "rldb.domain" . }}
            {{- with .Values.zones.label }}
            - name: RLDB_ZONE
              valueFrom:
                fieldRef: {fieldPath: {{ printf "metadata.labels['%s']" . | quote }}}
            {{- end }}
            {{- with .Values.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - {name: redis, containerPort: 6379}
            - {name: metrics, containerPort: 9121}
            - {name: peer, containerPort: 16379}
            - {name: gossip, containerPort: 26379}
            - {name: gossip-udp, containerPort: 26379, protocol: UDP}
          startupProbe:
            httpGet: {path: /healthz, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: {{ div .Values.startSeconds 2 }}
          livenessProbe:
            httpGet: {path: /healthz, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
            # A process that hangs must not get the time that is meant for handing data over.
            terminationGracePeriodSeconds: 60
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          lifecycle:
            preStop:
              sleep: {seconds: {{ .Values.drainSeconds }}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
            - {name: config, mountPath: /config, readOnly: true}
            - {name: secret, mountPath: /secret, readOnly: true}
            {{- if .Values.tls.secret }}
            - {name: tls, mountPath: /tls, readOnly: true}
            {{- end }}
      volumes:
        - name: tmp
          emptyDir: {}
        - name: config
          configMap: {name: {{ include "rldb.name" . }}}
        - name: secret
          secret:
            secretName: {{ required "secret must name a Secret with the keys password and cluster-secret" .Values.secret | quote }}
            defaultMode: 288 # 0440
        {{- with .Values.tls.secret }}
        - name: tls
          secret:
            secretName: {{ quote . }}
            defaultMode: 288 # 0440
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size | quote }}
