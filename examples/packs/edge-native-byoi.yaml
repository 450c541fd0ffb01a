# A sample of the pack of this name: the same name, version and place in the stack, and a small workload of its own.
apiVersion: corbel.dev/v1alpha1
kind: Pack
metadata:
  name: edge-native-byoi-2.1.0
  annotations:
    corbel.dev/sample: A sample of Edge Native BYOI; it carries a small workload and none of the product.
spec:
  name: edge-native-byoi
  displayName: Edge Native BYOI
  description: Ubuntu 24.04 with Kairos, as an image of your own.
  version: 2.1.0
  layer: os
  values: |
    options:
      system:
        registry: registry.corbel.internal/edge
        repo: ubuntu
        k8sDistribution: kubeadm
        osName: ubuntu
        osVersion: "24.04"
        # Identifies the build of the image; each version of the pack has its own.
        customTag: "2.1.0"
        # A placeholder, which boots no machine: docs/how-to/prepare-hosts.md builds one that does.
        digest: sha256:b8955e0f4f6cb05f55c602d8a1e15ab09bc4626c0e937d0c1cc6a7daef02664d
        # Hosts know an image by its digest. If that changes, each of them writes the new image and boots it.
        uri: "{{ .corbel.pack.edge-native-byoi.options.system.registry }}/{{ .corbel.pack.edge-native-byoi.options.system.repo }}:\
          {{ .corbel.pack.edge-native-byoi.options.system.k8sDistribution }}-{{ .corbel.pack.edge-native-byoi.options.system.osName }}-\
          {{ .corbel.pack.edge-native-byoi.options.system.osVersion }}-{{ .corbel.pack.edge-native-byoi.options.system.customTag }}\
          @{{ .corbel.pack.edge-native-byoi.options.system.digest }}"
