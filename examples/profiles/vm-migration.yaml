# Lets the console import guests of VMware with virt-v2v, as Palette's VM Migration Assistant does. It needs KubeVirt and
# CDI from core-add-ons. Nothing runs between imports.
apiVersion: corbel.dev/v1alpha1
kind: ClusterProfile
metadata:
  name: vm-migration
spec:
  description: virt-v2v, which imports virtual machines from VMware.
  type: add-on
  version: 1.0.0
  layers:
    - name: virt-v2v
      type: addon
      installPriority: 40
      values: |
        pack:
          namespace: vm-migration
          content:
            images:
              # ../virt-v2v/add-image builds this image, and stores it in the hub.
              - image: corbel.dev/virt-v2v:1.0.0
      manifests:
        - name: settings
          content: |
            apiVersion: v1
            kind: ConfigMap
            metadata: {name: virt-v2v}
            data: {image: 'corbel.dev/virt-v2v:1.0.0'}
