# Autoscaled read replicas, which serve clients but never vote. Requires the metrics server. In your kustomization, add
# `components: [.../readers]` next to `resources: [.../base]`.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [readers.yaml]
