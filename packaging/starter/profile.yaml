# The profile of `corbel init`. The script `build` replaces each @NAME@ with that version of ../versions.json.
apiVersion: corbel.dev/v1alpha1
kind: ClusterProfile
metadata:
  name: starter-@corbel@
  annotations: {corbel.dev/starter-options: "@options@"}
spec:
  profileName: starter
  description: Debian and Kubernetes, with a pod network, local volumes, load balancers and an ingress controller.
  type: full
  version: @corbel@
  variables:
    - name: loadBalancerAddresses
      displayName: LoadBalancer addresses
      description: Free addresses of the site's network, outside its DHCP range, such as 192.0.2.20-192.0.2.29.
      required: true
  layers:
    - {name: os, type: os, pack: {name: debian, version: @corbel@}}

    - name: k8s
      type: k8s
      pack: {name: edge-k8s, version: @kubernetes@}
      values: @kubernetes-values@

    - name: cni
      type: cni
      pack: {name: cilium, version: @cilium@}
      values: |
        charts:
          cilium:
            # Pods get their addresses from the cluster's `podCIDR`.
            ipam: {mode: kubernetes}
            # Without portmap, a pod's hostPort would have no effect. Cilium must also leave Multus' files alone.
            cni: {chainingMode: portmap, exclusive: false}
            # The chart's certificates for Hubble would expire after a year. To enable it, set `tls.auto.method` too.
            hubble: {enabled: false}
            # NetworkPolicy needs no proxy on each host. Cilium's own rules for HTTP and DNS do.
            envoy: {enabled: false}
            l7Proxy: false
            # The chart's digests stand for all architectures, and the hub has the images of one.
            image: {useDigest: false}
            operator:
              image: {useDigest: false}
              # A second one would stay pending in a cluster of one host.
              replicas: 1

    - name: storage
      type: csi
      pack: {name: local-path-provisioner, version: @local-path-provisioner@}
      values: |
        pack:
          # The provisioner creates a volume's directory with a pod that mounts a path of the host.
          namespaceLabels: {local-path-storage: pod-security.kubernetes.io/enforce=privileged}
        charts:
          local-path-provisioner:
            # A volume is a directory on one host. It survives updates, but not the loss of that host.
            storageClass: {defaultClass: true, defaultVolumeType: local}
            helperImage: {tag: @busybox@}

    - name: metallb
      type: addon
      installPriority: -20
      pack: {name: metallb, version: @metallb@}
      values: |
        pack:
          # The speakers use their hosts' network.
          namespaceLabels: {metallb-system: pod-security.kubernetes.io/enforce=privileged}
        charts:
          metallb:
            # FRR is only for BGP.
            frrk8s: {enabled: false}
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

    - name: traefik
      type: addon
      # Before applications, so that it gets the first of the addresses.
      installPriority: -10
      pack: {name: traefik, version: @traefik@}
      values: |
        charts:
          traefik:
            # One replica stays available while a host is updated.
            deployment:
              replicas: 2
              lifecycle:
                preStop:
                  sleep: {seconds: 15}
            podDisruptionBudget: {enabled: true, maxUnavailable: 1}
            # The chart requests no CPU, so Traefik would stop responding while its host is busy.
            resources: {requests: {cpu: 100m, memory: 64Mi}}
            # Traefik passes this probe before it has loaded the routes, and responds with 404 until then.
            readinessProbe: {initialDelaySeconds: 10}
            # Traefik would contact its vendor every day.
            global: {checkNewVersion: false}
