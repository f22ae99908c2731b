apiVersion: apps/v1
kind: Deployment
metadata:
  name: castle-readers
  labels: {app: castle-readers}
spec:
  selector:
    matchLabels: {app: castle-readers}
  # The old pod keeps serving until the new one has copied the state.
  strategy:
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  template:
    metadata:
      labels: {app: castle-readers, customers: castle}
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "7081"
    spec:
      terminationGracePeriodSeconds: 45
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: castle-readers}
      containers:
        - name: exnode
          image: castle
          command: [sh, /etc/castle/start.sh]
          env:
            - {name: POD, value: reader}
            - name: ADDRESS
              valueFrom:
                fieldRef: {fieldPath: status.podIP}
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
            preStop:
              exec: {command: [sleep, "15"]}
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
        # A read replica holds only a copy of the state, so its volume is deleted with the pod.
        - name: data
          emptyDir: {sizeLimit: 50Gi}
        - name: settings
          configMap: {name: castle}
        - name: secrets
          secret: {secretName: castle}
        - name: memory
          emptyDir: {medium: Memory, sizeLimit: 1Mi}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: castle-readers
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: castle-readers}
  minReplicas: 1
  maxReplicas: 8
  metrics:
    - type: Resource
      resource:
        name: cpu
        target: {type: Utilization, averageUtilization: 60}
  behavior:
    # Scale down slowly, because the clients of a removed pod have to reconnect.
    scaleDown: {stabilizationWindowSeconds: 900}
