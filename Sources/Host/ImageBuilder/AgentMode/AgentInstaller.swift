public import CorbelAPI
public import Effects
import HostDisk
public import PKI

/// Puts the agent on a running machine, upgrades it, and removes it (`docs/how-to/use-agent-mode.md`). It needs root.
///
///     PATH/corbel-agent   the program, to which /usr/bin/corbel-agent leads
///     PATH/data           the agent's data, to which /var/lib/corbel leads
///     PATH/installed      the record of ``InstalledFiles``
public struct AgentInstaller: Sendable {
    private static let data = "/var/lib/corbel"
    private static let units = [
        "corbel-boot.service", "corbel-images.service", "corbel-mirror.socket", "corbel-agent.service",
    ]
    private static let unusedScripts = [
        "init", "start-system", "persistent-paths", "restart-if-stuck", "encrypted-data", "erase-data",
    ].map {
        "/usr/lib/corbel/\($0)"
    }
    private static let own: [SystemFile] =
        SystemFiles.own.filter { !unusedScripts.contains($0.path) } + [
            SystemFile("/usr/lib/corbel/agent-mode", PackageResources.agent_mode, mode: 0o755),
            SystemFile("/usr/lib/systemd/system/corbel-boot.service", PackageResources.corbel_boot_service),
            SystemFile("/usr/lib/systemd/system/corbel-site.service", PackageResources.corbel_site_service),
            SystemFile("/usr/lib/systemd/system/corbel-agent.service.d/mode.conf", PackageResources.agent_mode_conf),
        ]
    /// Only the settings that are about containers and Kubernetes.
    private static let settings: [SystemFile] = SystemFiles.settings.filter { file in
        ["containerd", "kube", "cni"].contains { (word: String) in file.path.contains(word) }
    }

    private let tree: RootTree
    private let progress: @Sendable (String) -> Void

    /// - Parameter root: The directory that stands for `/`; empty for this machine.
    public init(
        root: String = "", files: any FileStore, commands: any CommandRunner,
        progress: @escaping @Sendable (String) -> Void
    ) {
        tree = RootTree(directory: root, files: files, tools: RequiredTools(commands: commands))
        self.progress = progress
    }

    /// Returns the path of the installation; `nil` if there is none.
    public func installedPath() async throws -> String? {
        let path = try await tree.text(of: "\(Self.data)/\(AgentMode.markerFile)")
        return path.isEmpty ? nil : path
    }

    /// Installs or upgrades the agent, and starts it.
    ///
    /// - Parameters:
    ///   - agent: The absolute path of the program `corbel-agent`.
    ///   - requested: The absolute installation path; `nil` for the current or the default one.
    ///   - userData: The host's own user data, which only a host that is not configured yet takes.
    ///   - trustedKeys: The keys to add to those that may sign images.
    /// - Returns: The installation path.
    /// - Throws: `invalid`, before anything changes, if the machine does not meet the prerequisites.
    public func install(
        _ agent: String, at requested: String?, userData: JSONValue?, trustedKeys: [SignatureVerifier]
    ) async throws -> String {
        let current = try await installedPath()
        let path = requested ?? current ?? AgentMode.defaultPath
        let isConfigured = try await tree.has("\(Self.data)/agent.json")
        try await checkPrerequisites()
        try await tree.tools.run(agent, ["version"])
        if let current {
            guard path == current, userData == nil || !isConfigured else {
                throw EffectError(
                    .invalid,
                    "the agent is installed in \(current): to upgrade it, pass neither --path nor --user-data; to "
                        + "change them, run `corbel agent remove` first")
            }
        } else {
            try await checkIsUnused(path)
        }
        let hasUserData = try await tree.has("\(Self.data)/\(DiskContent.userDataFile)")
        guard userData != nil || hasUserData else {
            throw EffectError(.invalid, "a new host needs --user-data: see docs/how-to/use-agent-mode.md")
        }
        progress("installing the agent in \(path)")
        if current == nil { try await createDataDirectory(in: path) }
        try await save(userData, trustedKeys)
        let installed = InstalledFiles(tree: tree, directory: "\(path)/installed")
        if !isConfigured { try await configureContainers(installed) }
        try await copy(agent, to: path, installed)
        try await start(isNew: !isConfigured)
        return path
    }

    /// Removes the agent with its data, and restores the files that it has replaced. Does nothing if there is none.
    ///
    /// - Throws: `busy` while the host is in a cluster.
    public func remove() async throws {
        guard let path = try await installedPath() else { return }
        guard try await !tree.has("\(Self.data)/settings.json") else {
            throw EffectError(
                .busy,
                "this host is in a cluster: remove it from its pool, or reset it in its local UI, and try again"
                    + "; both lose its Kubernetes data")
        }
        progress("removing the agent from \(path)")
        let script = "/usr/lib/corbel/agent-mode"
        if try await tree.has(script) { try await tree.tools.run(script, ["stop"]) }
        try await InstalledFiles(tree: tree, directory: "\(path)/installed").restore()
        try await systemctl(["daemon-reload"])
        // The marker goes last, so that an interrupted removal can be repeated.
        for name in try await tree.names(in: Self.data) where name != AgentMode.markerFile {
            try await tree.remove("\(Self.data)/\(name)")
        }
        for place in ["\(path)/corbel-agent", Self.data, "\(path)/data"] { try await tree.remove(place) }
        if try await tree.names(in: path).isEmpty { try await tree.remove(path) }
        try await systemctl(["try-restart", "containerd.service"])
    }

    private func checkPrerequisites() async throws {
        guard try await tree.has("/run/systemd/system") else {
            throw EffectError(.invalid, "this machine does not run systemd, which agent mode needs")
        }
        let unmet = try await SystemRequirement.unmet(among: SystemRequirement.agentMode, in: tree)
        guard unmet.isEmpty else { throw SystemRequirement.refusal(for: unmet, of: "this machine") }
        for name in ["squashfs", "overlay"] {
            let test = Command("sh", ["-c", "grep -qw \(name) /proc/filesystems || modprobe \(name)"])
            guard try await tree.tools.commands.run(test).isSuccess else {
                throw EffectError(.invalid, "the kernel lacks \(name): install its module, or allow it in modprobe.d")
            }
        }
        if try await tree.tools.commands.run(Command("grep", ["-q", "^/", "/proc/swaps"])).isSuccess {
            progress("warning: kubelet does not start with swap: turn it off, or set failSwapOn to false")
        }
        let clock = Command("timedatectl", ["show", "--value", "--property=NTPSynchronized"])
        if (try? await tree.tools.commands.run(clock))?.output == Array("no\n".utf8) {
            progress("warning: the clock is not synchronized: give this machine's time service a server")
        }
    }

    /// Refuses a machine with a hub, a Corbel OS or Kubernetes, and a path with files that a removal would delete.
    private func checkIsUnused(_ path: String) async throws {
        guard !"\(path)/".hasPrefix("\(Self.data)/") else {
            throw EffectError(.invalid, "--path \(path): must be outside of \(Self.data), which becomes a link")
        }
        var places = [Self.data, "/etc/kubernetes/kubelet.conf", "/var/lib/etcd"]
        places += KubernetesImageBuilder.programs.map { "/usr/bin/\($0)" }
        if try await !tree.has("\(path)/data/\(AgentMode.markerFile)") {
            places += ["corbel-agent", "data", "installed"].map { "\(path)/\($0)" }
        }
        var used: [String] = []
        for place in places where try await tree.has(place) { used.append(place) }
        guard used.isEmpty else {
            throw EffectError(
                .invalid, "this machine has \(used.joined(separator: ", ")), which the agent would replace: remove that"
            )
        }
    }

    private func createDataDirectory(in path: String) async throws {
        try await tree.makeDirectory(path)
        try await tree.files.makeDirectory(tree.resolve("\(path)/data"), mode: 0o700)
        try await tree.write(path, to: "\(path)/data/\(AgentMode.markerFile)")
        try await tree.link(Self.data, to: "\(path)/data")
    }

    private func save(_ userData: JSONValue?, _ trustedKeys: [SignatureVerifier]) async throws {
        if let userData {
            try await tree.write(SystemFile("\(Self.data)/\(DiskContent.userDataFile)", userData.encoded, mode: 0o600))
        }
        let keys = "\(Self.data)/trusted-keys"
        for key in trustedKeys { try await tree.write(key.pem.text, to: "\(keys)/\(key.keyID.prefix(16)).pem") }
        if try await tree.names(in: keys).isEmpty {
            progress("warning: there is no --trusted-key, so the host will accept any image")
        }
    }

    private func configureContainers(_ installed: InstalledFiles) async throws {
        // `kubernetes-image` sets the pause image even in a file that is kept, and kubelet writes the second one.
        for path in ["/etc/containerd/config.toml", "/etc/systemd/logind.conf.d/99-kubelet.conf"] {
            try await installed.record(path)
        }
        for file in Self.settings {
            let lines = try await tree.text(of: file.path).split(separator: "\n")
            if !lines.contains(SystemSetup.keepMark) { try await installed.write(file) }
        }
        for name in KubernetesImageBuilder.programs + KubernetesImageBuilder.optionalPrograms {
            let path = "/usr/bin/\(name)"
            if try await !tree.has(path) { try await installed.link(path, to: "/run/corbel-kubernetes/active\(path)") }
        }
        // These are copies, since the cluster's network may overwrite them.
        for directory in ["/usr/lib/cni", "/usr/libexec/cni"] {
            for name in try await tree.names(in: directory) where try await !tree.has("/opt/cni/bin/\(name)") {
                try await installed.record("/opt/cni/bin/\(name)")
                try await tree.install(tree.resolve("\(directory)/\(name)"), as: "/opt/cni/bin/\(name)", mode: "755")
            }
        }
    }

    private func copy(_ agent: String, to path: String, _ installed: InstalledFiles) async throws {
        let program = "\(path)/corbel-agent"
        try await tree.install(agent, as: "\(program).new", mode: "755")
        try await tree.tools.run("sync", [])
        try await tree.files.rename(tree.resolve("\(program).new"), to: tree.resolve(program))
        try await installed.link(SystemSetup.agentPath, to: program)
        for file in Self.own { try await installed.write(file) }
        for unit in Self.units {
            let link = "/etc/systemd/system/multi-user.target.wants/\(unit)"
            try await installed.link(link, to: "/usr/lib/systemd/system/\(unit)")
        }
        try await tree.tools.run("sync", [])
    }

    private func start(isNew: Bool) async throws {
        progress("starting the agent")
        try await systemctl(["daemon-reload"])
        if isNew {
            for unit in ["systemd-modules-load.service", "systemd-sysctl.service"] {
                // The cause may be a setting that is not Corbel's.
                do { try await systemctl(["restart", unit]) } catch { progress("warning: \(unit): \(error)") }
            }
            // A machine may have another resolver.
            try? await systemctl(["try-restart", "systemd-resolved.service"])
            try await systemctl(["start", "corbel-boot.service"])
            try await systemctl(["restart", "containerd.service"])
            try await systemctl(["start", "corbel-images.service"])
        }
        // An earlier agent may hold the port.
        try await systemctl(["stop", "corbel-agent.service"])
        do { try await systemctl(["start", "corbel-mirror.socket"]) } catch { progress("warning: \(error)") }
        try await systemctl(["restart", "corbel-agent.service"])
    }

    private func systemctl(_ arguments: [String]) async throws { try await tree.tools.run("systemctl", arguments) }
}
