# Peer discovery. It includes pods that are not ready, because nodes must reach each other to become ready.
apiVersion: v1
kind: Service
metadata:
  name: castle-nodes
  labels: {app: castle}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: castle}
  ports:
    - {name: peers, port: 9081}
    - {name: admin, port: 7081}
---
# The client service. It routes only to ready nodes.
apiVersion: v1
kind: Service
metadata:
  name: castle
  labels: {app: castle}
spec:
  selector: {customers: castle}
  ports:
    - {name: http, port: 80, targetPort: http}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: castle
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: castle}
---
# Clients can reach only port 8081. Metrics are open to pods in this namespace and in namespaces with the label below.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: castle
spec:
  podSelector:
    matchLabels: {customers: castle}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 8081}]
    - ports: [{port: 9081}]
      from:
        - podSelector:
            matchLabels: {customers: castle}
    - ports: [{port: 7081}]
      from:
        - podSelector: {}
        - namespaceSelector:
            matchLabels: {castle-metrics: "yes"}
