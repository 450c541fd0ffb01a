# Everything in which the scenario `quickstart` differs from a user's first site. The scenario takes its settings from
# this file, and fails for a version or a file of a host that is not listed.
#
# By its nature, the lab also differs in these ways:
# - The machines are containers on one kernel, without firmware, the installer, DHCP, AppArmor and kernel modules. They
#   start from the OS image and the settings in the ISO.
# - Root may lack CAP_SYS_RESOURCE, so Buildah on the hub's machine has lower resource limits.
# - `corbel init` gets the options for mirrors. So it adds no catalogue of charts, Debian's base image is bootstrapped
#   without security updates, and programs and images are the builds in CONTENT, for which no digests are recorded.

# The components that CONTENT/versions.json may give another version, since the default cannot be built without Go's
# module proxy.
versions: [coredns]

# The files that a host has besides those of its OS image, its name and its address.
files:
  etc/containerd/config.toml: Root may lack CAP_SYS_RESOURCE, so containerd must not lower a pod's OOM score.
  etc/systemd/journald.conf.d/lab.conf: The kernel's log is not about this host.
  etc/systemd/resolved.conf.d/site.conf: It names the DNS server, in place of DHCP.
  etc/systemd/system/containerd.service.d/lab.conf: In a container, systemd does not make mounts shared.

# The values for `corbel init --kubernetes-values`.
kubernetes:
  cluster:
    config:
      # The machine may have cgroup v1, which Kubernetes refuses by default since 1.35.
      initConfiguration: {nodeRegistration: {ignorePreflightErrors: [SystemVerification]}}
      joinConfiguration: {nodeRegistration: {ignorePreflightErrors: [SystemVerification]}}
      kubeletConfiguration:
        failCgroupV1: false
        # Hosts see the machine's swap.
        failSwapOn: false
      kubeProxyConfiguration:
        # Only the machine's own network namespace can change the size of the conntrack table.
        conntrack: {maxPerCore: 0}

# The values that Cilium's layer gets.
cilium:
  securityContext:
    # The chart's lists without SYS_MODULE, since hosts share the kernel, and without SYS_RESOURCE.
    capabilities:
      ciliumAgent: [CHOWN, KILL, NET_ADMIN, NET_RAW, IPC_LOCK, SYS_ADMIN, DAC_OVERRIDE, FOWNER, SETGID, SETUID, SYSLOG]
      cleanCiliumState: [NET_ADMIN, SYS_ADMIN]
