# The profile of `corbel init --monitoring`. The script `build` replaces each @NAME@, as in profile.yaml.
apiVersion: corbel.dev/v1alpha1
kind: ClusterProfile
metadata:
  name: monitoring-@corbel@
spec:
  profileName: monitoring
  description: Prometheus, Alertmanager and Grafana.
  type: add-on
  version: @corbel@
  layers:
    - name: monitoring
      type: addon
      pack: {name: kube-prometheus-stack, version: @kube-prometheus-stack@}
      values: |
        pack:
          # The node exporter reads its host's /proc and /sys.
          namespaceLabels: {monitoring: pod-security.kubernetes.io/enforce=privileged}
        charts:
          kube-prometheus-stack:
            prometheus:
              prometheusSpec:
                # Nothing else limits the size of a local volume.
                retentionSize: 8GB
                storageSpec:
                  volumeClaimTemplate:
                    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}}
                externalLabels:
                  cluster: '{{ .corbel.system.cluster.name }}'
            # These serve their metrics only on the loopback interface.
            kubeControllerManager: {enabled: false}
            kubeScheduler: {enabled: false}
            kubeEtcd: {enabled: false}
            kubeProxy: {enabled: false}
