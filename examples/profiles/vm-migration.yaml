# Forklift stands for Palette's VM Migration Assistant, which is proprietary and built on it. It needs KubeVirt, CDI and
# Multus from core-add-ons, and cert-manager. The project publishes it only for the Operator Lifecycle Manager (OLM),
# which downloads it at the site: Corbel neither plans nor bundles what OLM installs.
apiVersion: corbel.dev/v1alpha1
kind: ClusterProfile
metadata:
  name: vm-migration
spec:
  description: Forklift, which migrates virtual machines from other platforms.
  type: add-on
  version: 1.0.0
  layers:
    - name: cert-manager
      type: addon
      installPriority: 40
      pack: {name: cert-manager, version: v1.20.2, registry: jetstack}
      values: |
        charts:
          cert-manager:
            crds: {enabled: true}
    # ../push-packs makes this pack and the next.
    - name: olm
      type: addon
      installPriority: 40
      pack: {name: olm, version: 0.38.0}
    - name: forklift
      type: addon
      installPriority: 50
      pack: {name: forklift-crds, version: 2.10.4}
      values: |
        pack:
          namespace: konveyor-forklift
      manifests:
        - name: operator
          content: |
            apiVersion: operators.coreos.com/v1alpha1
            kind: CatalogSource
            metadata: {name: forklift}
            spec: {sourceType: grpc, image: 'quay.io/kubev2v/forklift-operator-index:release-2.10'}
            ---
            apiVersion: operators.coreos.com/v1
            kind: OperatorGroup
            metadata: {name: forklift}
            spec: {targetNamespaces: [konveyor-forklift]}
            ---
            apiVersion: operators.coreos.com/v1alpha1
            kind: Subscription
            metadata: {name: forklift-operator}
            spec: {name: forklift-operator, channel: development, source: forklift, sourceNamespace: konveyor-forklift}
        - name: controller
          content: |
            apiVersion: forklift.konveyor.io/v1beta1
            kind: ForkliftController
            metadata: {name: forklift-controller}
            spec:
              # The user interface is a plugin of OpenShift's console.
              feature_ui_plugin: "false"
