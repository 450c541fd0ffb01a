# The services that every cluster has on top of Kubernetes.
apiVersion: corbel.dev/v1alpha1
kind: ClusterProfile
metadata:
  name: core-add-ons
spec:
  description: Load balancer, ingress, monitoring and virtual machines.
  type: add-on
  version: 1.0.0
  variables:
    - name: loadBalancerAddresses
      displayName: Addresses for load balancers
      description: A range of addresses of the site's network that nothing else uses.
      required: true
      regex: ^[0-9.]+-[0-9.]+$
    - name: ingressReplicas
      displayName: Ingress controllers
      format: number
      default: 2
    - name: metricsRetention
      displayName: Retention of metrics
      inputType: dropdown
      default: 7d
      options:
        - value: 1d
          label: One day
        - value: 7d
          label: One week
        - value: 30d
          label: One month
  layers:
    - name: metallb
      type: addon
      installPriority: 0
      pack: {name: metallb, version: 0.15.2, registry: metallb}
      values: |
        pack:
          namespace: metallb-system
          namespaceLabels: {metallb-system: pod-security.kubernetes.io/enforce=privileged}
        charts:
          metallb:
            # FRR is only for BGP.
            speaker:
              frr: {enabled: false}
              # As a BestEffort pod, the speaker would fail its liveness probe while its host is busy.
              resources: {requests: {cpu: 50m, memory: 64Mi}}
            controller:
              resources: {requests: {cpu: 20m, memory: 32Mi}}
      manifests:
        - name: addresses
          content: |
            apiVersion: metallb.io/v1beta1
            kind: IPAddressPool
            metadata: {name: site}
            spec:
              addresses: ['{{ .corbel.var.loadBalancerAddresses }}']
            ---
            apiVersion: metallb.io/v1beta1
            kind: L2Advertisement
            metadata: {name: site}
            spec:
              ipAddressPools: [site]
    # The chart of the controller 1.14.1. The Kubernetes project retired ingress-nginx in March 2026, and it gets no
    # more security fixes. For a new site, remove this layer and add the profile `traefik`.
    - name: ingress-nginx
      type: addon
      installPriority: 10
      pack: {name: ingress-nginx, version: 4.14.1, registry: ingress-nginx}
      values: |
        charts:
          ingress-nginx:
            controller:
              replicaCount: {{ .corbel.var.ingressReplicas }}
              ingressClassResource: {default: true}
    # Grafana's password is generated for each cluster, and is in the Secret kube-prometheus-stack-grafana.
    - name: prometheus-operator
      type: addon
      installPriority: 20
      pack: {name: kube-prometheus-stack, version: 80.4.2, registry: prometheus-community}
      values: |
        pack:
          namespace: monitoring
          namespaceLabels: {monitoring: pod-security.kubernetes.io/enforce=privileged}
        charts:
          kube-prometheus-stack:
            prometheus:
              prometheusSpec:
                retention: '{{ .corbel.var.metricsRetention }}'
                externalLabels:
                  cluster: '{{ .corbel.system.cluster.name }}'
            # With kubeadm's defaults, these serve their metrics only on the loopback interface.
            kubeControllerManager: {enabled: false}
            kubeScheduler: {enabled: false}
            kubeEtcd: {enabled: false}
            kubeProxy: {enabled: false}
    # KubeVirt stands for Palette's Virtual Machine Orchestrator (VMO), which is proprietary and built on it.
    # `corbel init` and ../push-manifests make this pack and the next two.
    - name: kubevirt
      type: addon
      installPriority: 30
      pack: {name: kubevirt, version: 1.6.3}
      values: |
        pack:
          content:
            images:
              # The operator derives these names from its own. Change their versions together with the pack's.
              - image: quay.io/kubevirt/libguestfs-tools:v1.6.3
              - image: quay.io/kubevirt/pr-helper:v1.6.3
              - image: quay.io/kubevirt/sidecar-shim:v1.6.3
              - image: quay.io/kubevirt/virt-api:v1.6.3
              - image: quay.io/kubevirt/virt-controller:v1.6.3
              - image: quay.io/kubevirt/virt-exportproxy:v1.6.3
              - image: quay.io/kubevirt/virt-exportserver:v1.6.3
              - image: quay.io/kubevirt/virt-handler:v1.6.3
              - image: quay.io/kubevirt/virt-launcher:v1.6.3
              - image: quay.io/kubevirt/virt-synchronization-controller:v1.6.3
          hostRequirements:
            kernelModules: [kvm, tun, vhost_net]
      manifests:
        - name: kubevirt
          content: |
            apiVersion: kubevirt.io/v1
            kind: KubeVirt
            metadata: {name: kubevirt, namespace: kubevirt}
            spec:
              configuration:
                # A drain moves the virtual machines that can move, and restarts the others elsewhere.
                evictionStrategy: LiveMigrateIfPossible
              workloadUpdateStrategy:
                workloadUpdateMethods: [LiveMigrate]
      # The next host is updated only when virtual machines can move again.
      readyToProceed:
        - name: virtual-machines-move
          object: {apiVersion: kubevirt.io/v1, kind: KubeVirt, namespace: kubevirt, name: kubevirt}
          condition: {type: Available}
    # Gives virtual machines further interfaces, such as one in the site's own network. Describe each such network with
    # a NetworkAttachmentDefinition in a layer of your own.
    - name: multus
      type: addon
      installPriority: 30
      pack: {name: multus, version: 4.2.3}
    # KubeVirt's Containerized Data Importer, which fills the disks of virtual machines.
    - name: cdi
      type: addon
      installPriority: 30
      pack: {name: cdi, version: 1.64.0}
      manifests:
        - name: cdi
          content: |
            apiVersion: cdi.kubevirt.io/v1beta1
            kind: CDI
            metadata: {name: cdi}
            spec:
              config:
                featureGates: [HonorWaitForFirstConsumer]
