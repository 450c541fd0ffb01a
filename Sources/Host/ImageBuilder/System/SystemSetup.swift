import CorbelAPI
import Distributions
import Effects

/// Turns a tree with a Linux distribution into the system of a Corbel host.
struct SystemSetup {
    /// The line with which a file of the image takes precedence over one of ``SystemFiles/settings``.
    static let keepMark: Substring = "# corbel: keep"
    static let agentPath = "/usr/bin/corbel-agent"
    /// The programs of a local hub, each with the arguments that show whether it runs.
    static let hubPrograms = [("corbel", ["--help"]), ("helm", ["version"]), ("etcd", ["--version"])]
    private static let maskedUnits = [
        // They would change a tested system, or maintain a writable one.
        "apt-daily.timer", "apt-daily-upgrade.timer", "unattended-upgrades.service", "dpkg-db-backup.timer",
        "e2scrub_all.timer", "e2scrub_reap.service", "purge-kernels.service",
        // They would compete with networkd and the agent, or wait for somebody at the console.
        "NetworkManager.service", "networking.service", "wicked.service", "cloud-init.target",
        "systemd-firstboot.service",
    ]
    /// Their packages enable them, and they would listen on every host. They are not masked, because a mount with NFS 3
    /// and Portworx's shared volumes start them when they need them.
    private static let onDemandUnits = [
        "nfs-blkmap.service", "nfs-server.service", "rpcbind.service", "rpcbind.socket",
    ]
    /// How the names of Kairos' units start. They would run its stages, and look for its partitions.
    private static let kairosPrefixes = ["cos-setup-", "kairos"]
    /// What packages generate when they are installed, although each machine needs its own.
    private static let identityFiles = [
        "/etc/hostid", "/etc/iscsi/initiatorname.iscsi", "/etc/lvm/devices/system.devices", "/etc/multipath/bindings",
        "/etc/multipath/wwids", "/etc/nvme/hostid", "/etc/nvme/hostnqn", "/etc/openvswitch/system-id.conf",
        "/var/lib/dbus/machine-id", "/var/lib/systemd/credential.secret", "/var/lib/systemd/random-seed",
    ]

    let tree: RootTree
    let contents: SystemContents

    /// - Returns: The release of the system's own Kubernetes, if it has one.
    func apply(agent: String, version: String) async throws -> KubeadmRelease? {
        for path in SystemFiles.mountPoints { try await tree.makeDirectory(path) }
        for file in SystemFiles.own { try await tree.write(file) }
        for file in SystemFiles.settings {
            let lines = try await tree.text(of: file.path).split(separator: "\n")
            if !lines.contains(Self.keepMark) { try await tree.write(file) }
        }
        // The agent writes the status of a host that has not registered there, and agetty shows it.
        try await tree.link("/etc/issue.d/corbel.issue", to: "/run/corbel.issue")
        try await install(agent, as: Self.agentPath, testing: ["version"])
        try await moveNetworkPlugins()
        try await setUpUnits()
        if try await tree.hasProgram("chronyd") { try await setUpChrony() }
        try await grantReservedBlocks()
        try await SystemHardening(tree: tree).apply()
        try await removeIdentity()
        try await record(version: version)
        if contents.hasKubernetes { return try await configureOwnKubernetes() }
        try await linkKubernetes()
        return nil
    }

    /// Adds the programs, the assets and the units of a local hub, which only the agent starts.
    func installHub(from directory: String, assets: [String: String]) async throws {
        for (name, test) in Self.hubPrograms {
            try await install("\(directory)/\(name)", as: "/usr/lib/corbel/hub/\(name)", testing: test)
        }
        // `corbel serve` looks for them beside the directory of its program.
        for (name, source) in assets { try await tree.install(directory: source, as: "/usr/lib/corbel/\(name)") }
        for file in SystemFiles.hubUnits { try await tree.write(file) }
    }

    private func install(_ program: String, as path: String, testing arguments: [String]) async throws {
        try await tree.install(program, as: path, mode: "755")
        if (try? await tree.run([path] + arguments)) != nil { return }
        // A debug build needs the libraries of Swift's toolchain, and the hub needs SQLite.
        let listed = try await tree.tools.commands.run(Command("ldd", [program])).output
        for word in String(repairing: listed).split(whereSeparator: \.isWhitespace) {
            guard word.hasPrefix("/"), try await !tree.has(String(word)) else { continue }
            try await tree.install(String(word), as: String(word), mode: "755")
        }
        // Fails for an image of another architecture, or with an older C library.
        try await tree.run([path] + arguments)
    }

    /// Moves the distribution's plugins to where the cluster's network installs its own, and where containerd looks.
    private func moveNetworkPlugins() async throws {
        for path in ["/usr/lib/cni", "/usr/libexec/cni"] {
            let (plugins, installed) = (try await tree.names(in: path), try await tree.names(in: "/opt/cni/bin"))
            guard !plugins.isEmpty, installed.isEmpty else { continue }
            try await tree.tools.run("mv", [tree.resolve(path), tree.vacate("/opt/cni/bin")])
            try await tree.link(path, to: "/opt/cni/bin")
        }
    }

    private func setUpUnits() async throws {
        var enabled = SystemFiles.enabledUnits
        if contents.hasContainerd { enabled += SystemFiles.containerUnits }
        if contents.boot != nil { enabled.append("corbel-boot-loader.service") }
        // kubeadm starts kubelet once, and relies on the system to do so after a boot.
        if contents.hasKubernetes { enabled.append("kubelet.service") }
        // Images for containers mask some of them.
        try await tree.run(["systemctl", "unmask"] + enabled)
        try await tree.run(["systemctl", "enable"] + enabled)
        for unit in Self.onDemandUnits where try await tree.hasUnit(unit) {
            try await tree.run(["systemctl", "disable", unit])
        }
        var present: Set<String> = []
        for directory in RootTree.unitDirectories { present.formUnion(try await tree.names(in: directory)) }
        for unit in present.sorted() where Self.isMasked(unit) {
            // `systemctl mask` refuses a unit that is in this directory itself.
            try await tree.link("/etc/systemd/system/\(unit)", to: "/dev/null")
        }
    }

    /// Replaces the image's time services with a chronyd that the agent configures.
    private func setUpChrony() async throws {
        try await tree.write(SystemFiles.chronyUnit)
        // Also if the image lacks them: a host refuses time servers if systemd does not know the last of these.
        for unit in ["chrony", "chronyd", "chrony-wait", "systemd-timesyncd"] {
            try await tree.link("/etc/systemd/system/\(unit).service", to: "/dev/null")
        }
    }

    /// Lets the services that a host depends on write to a data partition that workloads have filled.
    private func grantReservedBlocks() async throws {
        let (group, id) = ("corbel-reserve", String(Reservations.diskGroup))
        try await tree.run(["groupadd", "--force", "--non-unique", "--gid", id, group])
        for service in ["containerd", "corbel-agent", "corbel-hub", "corbel-hub-store", "kubelet"] {
            let path = "/usr/lib/systemd/system/\(service).service.d/\(group).conf"
            try await tree.write("[Service]\nSupplementaryGroups=\(group)\n", to: path)
        }
    }

    private static func isMasked(_ unit: String) -> Bool {
        let isKairos = kairosPrefixes.contains { unit.hasPrefix($0) }
        return maskedUnits.contains(unit) || isKairos && (unit.hasSuffix(".service") || unit.hasSuffix(".timer"))
    }

    /// Removes what belongs to the container or the machine in which the tree was made.
    private func removeIdentity() async throws {
        // With this file, systemd takes the machine for a container.
        try await tree.remove("/.dockerenv")
        for path in Self.identityFiles { try await tree.remove(path) }
        for name in try await tree.names(in: "/etc/ssh") where name.hasPrefix("ssh_host_") {
            try await tree.remove("/etc/ssh/\(name)")
        }
        try await tree.write("", to: "/etc/machine-id")
        try await tree.link("/etc/resolv.conf", to: "/run/systemd/resolve/stub-resolv.conf")
        // Container engines supply this file, so their images lack it. Pods on the host's network need it.
        if try await tree.text(of: "/etc/hosts").isEmpty {
            try await tree.write("127.0.0.1 localhost\n::1 localhost\n", to: "/etc/hosts")
        }
    }

    private func record(version: String) async throws {
        let lines = try await tree.text(of: "/etc/os-release").split(separator: "\n").map(String.init)
        let own = ["IMAGE_ID=\"corbel\"", "IMAGE_VERSION=\"\(version)\""]
        let text = (lines.filter { !$0.hasPrefix("IMAGE_") } + own).joined(separator: "\n") + "\n"
        try await tree.files.writeDurably(tree.resolve("/etc/os-release"), Array(text.utf8), mode: 0o644)
    }

    /// Links the programs of whichever Kubernetes image is active on a host.
    private func linkKubernetes() async throws {
        for name in KubernetesImageBuilder.programs + KubernetesImageBuilder.optionalPrograms {
            let path = "/usr/bin/\(name)"
            if KubernetesImageBuilder.optionalPrograms.contains(name), try await tree.has(path) { continue }
            try await tree.link(path, to: "/run/corbel-kubernetes/active\(path)")
        }
    }

    /// Makes containerd start pods with the image that the system's kubeadm fetches for that, and returns its release.
    private func configureOwnKubernetes() async throws -> KubeadmRelease {
        let kubeadm = try await KubeadmRelease { try await tree.run(["kubeadm"] + $0) }
        let path = "/etc/containerd/config.toml"
        let text = try await tree.text(of: path).replacing(/registry\.k8s\.io\/pause:[^"']*/, with: kubeadm.pauseImage)
        try await tree.write(text, to: path)
        return kubeadm
    }
}
