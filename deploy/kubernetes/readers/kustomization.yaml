# Autoscaled read replicas, which serve clients but never vote. Requires the metrics server. In your kustomization, add
# `components: [.../readers]` next to `resources: [.../base]`.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [readers.yaml]
# The base has already set its image, which therefore does not reach this component.
replacements:
  - source: {kind: StatefulSet, name: castle, fieldPath: "spec.template.spec.containers.[name=exnode].image"}
    targets:
      - select: {kind: Deployment, name: castle-readers}
        fieldPaths: ["spec.template.spec.containers.[name=exnode].image"]
