# Everything in which the reference site differs from the profiles `infrastructure`, `core-add-ons` and `traefik`
# of examples/.

# The layers that are left out, with the reasons. So is the profile `vm-migration`, which needs KubeVirt.
omitted:
  ingress-nginx: It is retired, so the site has Traefik, as the example advises.
  kubevirt: Lab hosts have no KVM.
  multus: It serves only KubeVirt.
  cdi: It serves only KubeVirt.

# The packs that take the place of a layer's own. The layers `os` and `k8s` keep their values, and get the packs of the
# lab's images; Tools/corbel_dev/lab/distribution.py has the values of that Kubernetes pack.
replaced:
  # Portworx is proprietary, and needs a kernel module. This pack is csi-hostpath.yaml, with the CRDs of snapshots.
  csi: {name: csi-hostpath, version: 1.17.0}

# The cluster's own values for each layer.
values:
  k8s:
    # Corbel's default, which the lab's pack turns off.
    metricsServer: {enabled: true}
  cni:
    charts:
      cilium:
        # Images that are built from source have other digests than those in the chart.
        image: {useDigest: false}
        operator:
          image: {useDigest: false}
        # No step uses layer 7 policies, so CONTENT needs no Envoy.
        envoy: {enabled: false}
        l7Proxy: false
        securityContext:
          # The chart's lists without SYS_MODULE, since hosts share the machine's kernel, and without SYS_RESOURCE,
          # which root lacks on some machines.
          capabilities:
            ciliumAgent: [CHOWN, KILL, NET_ADMIN, NET_RAW, IPC_LOCK, SYS_ADMIN, DAC_OVERRIDE, FOWNER, SETGID, SETUID]
            cleanCiliumState: [NET_ADMIN, SYS_ADMIN]
  traefik:
    charts:
      traefik:
        ingressClass: {isDefaultClass: true}
        service:
          annotations: {metallb.io/loadBalancerIPs: 192.0.2.100}
  prometheus-operator:
    pack:
      content:
        # The operator's arguments name this sidecar, which the site's Prometheus does not have.
        excludeImages: [quay.io/thanos/thanos]
    charts:
      # Only the operator and its Prometheus run, which spares processor time.
      kube-prometheus-stack:
        alertmanager: {enabled: false}
        grafana: {enabled: false}
        kubeStateMetrics: {enabled: false}
        nodeExporter: {enabled: false}
        prometheusOperator:
          # A Job with an image of its own would make the certificate for these two.
          admissionWebhooks: {enabled: false}
          tls: {enabled: false}
