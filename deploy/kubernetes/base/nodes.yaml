apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: castle
  labels: {app: castle}
spec:
  replicas: 3
  serviceName: castle-nodes
  selector:
    matchLabels: {app: castle}
  # Start all pods together, because a single node has no majority and would never become ready.
  podManagementPolicy: Parallel
  # Upgrade by deleting pods, the leader's last. A rolling update would go by ordinal, ignoring the cluster's state.
  updateStrategy: {type: OnDelete}
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
  template:
    metadata:
      labels: {app: castle, customers: castle}
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "7081"
    spec:
      # Longer than the preStop delay plus the shutdown time.
      terminationGracePeriodSeconds: 45
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: castle}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: castle}
      containers:
        - name: exnode
          image: castle
          command: [sh, /etc/castle/start.sh]
          env:
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            # Kubernetes 1.35 and later copy this label from the worker node. With earlier versions, the zone is unset.
            - name: EXNODE_ZONE
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}
            # For `kubectl exec castle-0 -- exctl status`.
            - {name: CASTLE_ADMIN_URLS, value: "http://castle-0.castle-nodes:7081,http://castle-1.castle-nodes:7081,http://castle-2.castle-nodes:7081"}
            - {name: CASTLE_ADMIN_TOKEN_FILE, value: /run/castle/admin.token}
          ports:
            - {name: http, containerPort: 8081}
            - {name: peers, containerPort: 9081}
            - {name: admin, containerPort: 7081}
          startupProbe:
            httpGet: {path: /health/live, port: admin}
            periodSeconds: 5
            failureThreshold: 120
          livenessProbe:
            httpGet: {path: /health/live, port: admin}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /health/ready, port: admin}
            periodSeconds: 2
            failureThreshold: 2
          lifecycle:
            # Wait for the services to remove the pod, because its port closes within two seconds of SIGTERM.
            preStop:
              exec: {command: [sh, -c, "exctl node drain --yes --admin-urls http://127.0.0.1:7081; sleep 15"]}
          resources:
            requests: {cpu: "1", memory: 2Gi}
            limits: {memory: 4Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/castle}
            - {name: settings, mountPath: /etc/castle}
            - {name: secrets, mountPath: /etc/castle-secrets}
            - {name: memory, mountPath: /run/castle}
      volumes:
        - name: settings
          configMap: {name: castle}
        # kubectl create secret generic castle --from-file=cluster.secret --from-file=admin.token --from-file=genesis.json
        - name: secrets
          secret: {secretName: castle}
        - name: memory
          emptyDir: {medium: Memory, sizeLimit: 1Mi}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 50Gi}
