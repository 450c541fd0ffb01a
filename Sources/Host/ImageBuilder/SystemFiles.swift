import CloudConfig

/// A file that Corbel puts into an image.
struct SystemFile: Sendable {
    /// The absolute path on a host.
    let path: String
    let content: [UInt8]
    let mode: UInt16

    init(_ path: String, _ content: [UInt8], mode: UInt16 = 0o644) {
        self.path = path
        self.content = content
        self.mode = mode
    }
}

/// The files and units that make a Linux system one for a Corbel host. The contents are in `Assets`.
enum SystemFiles {
    /// The programs and units of Corbel, which replace any that the system has.
    static let own = [
        // The asset cannot be named `init`, which is not an identifier.
        SystemFile("/usr/lib/corbel/init", PackageResources.init_sh, mode: 0o755),
        SystemFile("/usr/lib/corbel/start-system", PackageResources.start_system, mode: 0o755),
        SystemFile("/usr/lib/corbel/start-slot", PackageResources.initrd_sh + PackageResources.start_slot, mode: 0o755),
        SystemFile("/usr/lib/corbel/boot-loader", PackageResources.boot_loader, mode: 0o755),
        SystemFile("/usr/lib/corbel/encrypted-data", PackageResources.encrypted_data, mode: 0o755),
        SystemFile("/usr/lib/corbel/erase-data", PackageResources.erase_data, mode: 0o755),
        SystemFile("/usr/lib/corbel/mirror", PackageResources.mirror, mode: 0o755),
        SystemFile("/usr/lib/systemd/system/corbel-boot-loader.service", PackageResources.corbel_boot_loader_service),
        SystemFile("/usr/lib/corbel/stages", PackageResources.stages, mode: 0o755),
        SystemFile("/usr/lib/corbel/persistent-paths", PackageResources.persistent_paths, mode: 0o755),
        SystemFile("/usr/lib/corbel/restart-if-stuck", PackageResources.restart_if_stuck, mode: 0o755),
        SystemFile("/usr/lib/corbel/agent-image", PackageResources.agent_image, mode: 0o755),
        SystemFile("/usr/lib/corbel/kubernetes-image", PackageResources.kubernetes_image, mode: 0o755),
        SystemFile("/usr/lib/corbel/import-images", PackageResources.import_images, mode: 0o755),
        SystemFile("/usr/lib/systemd/system/corbel-agent.service", PackageResources.corbel_agent_service),
        SystemFile("/usr/lib/systemd/system/corbel-mirror.service", PackageResources.corbel_mirror_service),
        SystemFile("/usr/lib/systemd/system/corbel-mirror.socket", PackageResources.corbel_mirror_socket),
        SystemFile("/usr/lib/systemd/system/corbel-images.service", PackageResources.corbel_images_service),
        SystemFile("/usr/lib/systemd/system/corbel-stage-fs.service", PackageResources.corbel_stage_fs_service),
        SystemFile(
            "/usr/lib/systemd/system/corbel-stage-network.service", PackageResources.corbel_stage_network_service),
        SystemFile("/usr/lib/systemd/system/corbel-stage-boot.service", PackageResources.corbel_stage_boot_service),
    ]

    /// The units of a system that has the programs of a local hub.
    static let hubUnits = [
        SystemFile("/usr/lib/systemd/system/corbel-hub.service", PackageResources.corbel_hub_service),
        SystemFile("/usr/lib/systemd/system/corbel-hub-store.service", PackageResources.corbel_hub_store_service),
    ]

    /// The unit of an OS image that has chrony.
    static let chronyUnit = SystemFile(
        "/usr/lib/systemd/system/corbel-chronyd.service", PackageResources.corbel_chronyd_service)

    /// The settings of other programs.
    static let settings = [
        SystemFile("/etc/containerd/certs.d/_default/hosts.toml", PackageResources.containerd_hosts_toml),
        SystemFile("/etc/containerd/config.toml", PackageResources.containerd_config_toml),
        SystemFile("/etc/fstab", PackageResources.fstab),
        SystemFile("/etc/hostname", PackageResources.hostname),
        SystemFile("/etc/lvm/lvmlocal.conf", PackageResources.lvmlocal_conf),
        SystemFile("/etc/modprobe.d/cis.conf", PackageResources.cis_modprobe_conf),
        SystemFile("/etc/modules-load.d/kubernetes.conf", PackageResources.modules_load_conf),
        SystemFile("/etc/multipath.conf", PackageResources.multipath_conf),
        SystemFile("/etc/security/limits.d/cis.conf", Array("* hard core 0\n".utf8)),
        SystemFile("/etc/ssh/sshd_config.d/20-cis.conf", PackageResources.cis_sshd_conf, mode: 0o600),
        SystemFile("/etc/sysctl.d/60-cis.conf", PackageResources.cis_sysctl_conf),
        SystemFile("/etc/sysctl.d/90-kubernetes.conf", PackageResources.sysctl_conf),
        SystemFile("/etc/systemd/network/90-dhcp.network", PackageResources.dhcp_network),
        SystemFile("/etc/systemd/networkd.conf.d/kubernetes.conf", PackageResources.networkd_conf),
        SystemFile("/etc/systemd/resolved.conf.d/kubernetes.conf", PackageResources.resolved_conf),
        SystemFile("/etc/systemd/sleep.conf.d/never.conf", PackageResources.sleep_conf),
        // An empty file masks it. In a virtual machine, it would offer SSH to the hypervisor over AF_VSOCK, or fail.
        SystemFile("/etc/systemd/system-generators/systemd-ssh-generator", []),
        SystemFile("/etc/systemd/system.conf.d/watchdog.conf", PackageResources.watchdog_conf),
        SystemFile("/etc/systemd/system/containerd.service.d/corbel-proxy.conf", PackageResources.proxy_conf),
        SystemFile("/etc/systemd/system/kubelet.service.d/corbel-proxy.conf", PackageResources.proxy_conf),
        SystemFile("/etc/systemd/system/cri-containerd-.scope.d/stop.conf", PackageResources.container_scope_conf),
        SystemFile("/etc/systemd/system/emergency.service.d/restart.conf", PackageResources.emergency_conf),
        SystemFile(
            "/etc/systemd/system/systemd-networkd-wait-online.service.d/any.conf", PackageResources.wait_online_conf),
        SystemFile("/etc/systemd/system/var-lib-corbel.mount.d/early.conf", PackageResources.early_mount_conf),
        SystemFile(
            #"/etc/systemd/system/run-corbel\x2dkubernetes-.mount.d/early.conf"#, PackageResources.early_mount_conf),
        SystemFile("/etc/tmpfiles.d/cni.conf", PackageResources.tmpfiles_cni_conf),
        SystemFile("/etc/tmpfiles.d/kubelet.conf", PackageResources.tmpfiles_kubelet_conf),
    ]

    /// The units that every system starts.
    static let enabledUnits = [
        "corbel-agent.service", "corbel-mirror.socket", "systemd-networkd.service", "systemd-resolved.service",
    ]

    /// The units that a system starts if it has containerd.
    static let containerUnits = ["containerd.service", "corbel-images.service"]

    /// The directories that must exist as mount points, since the root is read-only.
    static let mountPoints =
        [
            "/boot/efi", "/dev", "/etc/kubernetes", "/home", "/mnt", "/opt/cni", "/proc", "/root", "/run", "/srv",
            "/sys",
            "/tmp", "/usr/lib/modules", "/usr/libexec/kubernetes/kubelet-plugins/volume/exec", "/var/cache",
            "/var/lib/apt", "/var/lib/corbel", "/var/lib/dpkg", "/usr/local/share/ca-certificates", "/etc/cni/net.d",
        ] + PersistentPaths.defaults
}
