# What the lab adds to the values of its Kubernetes packs: settings for hosts that share one machine.
metricsServer:
  # The lab assembles its images from packaged programs, and there is no package of this one.
  enabled: false
cluster:
  config:
    clusterConfiguration:
      etcd:
        local:
          # The version in Debian 13, from which the lab's image is made. With another etcd, the lab replaces it.
          imageTag: 3.5.16-0
    kubeletConfiguration:
      # Hosts see the swap and the disk of the machine, which they neither own nor can free.
      failSwapOn: false
      imageGCHighThresholdPercent: 100
      evictionHard:
        memory.available: 100Mi
        nodefs.available: 200Mi
        imagefs.available: 200Mi
    kubeProxyConfiguration:
      # Only the machine's own network namespace can change the size of the conntrack table.
      conntrack:
        maxPerCore: 0
