import CorbelAPI
import HostStateMachine

/// A distribution with one service that runs all components of a node. It reads its configuration when it starts, so
/// every change, upgrade and rollback is a restart with other files or programs.
protocol SupervisedDistribution: KubernetesDistribution {
    /// The directory with the distribution's data, which a reset removes.
    var dataDirectory: String { get }
    /// Returns the files that the service reads. They do not name the version: the activation of another image restarts
    /// the service already.
    func configuration(_ node: NodeSpecification) -> [HostFile]
    /// Returns the steps that a node needs before its service starts, and that restart nothing.
    func prepare(_ node: NodeSpecification) -> [HostStep]
}

extension SupervisedDistribution {
    static var timeout: Duration { .seconds(900) }
    /// The system's containerd, which has the site's mirrors, its proxy and the imported images.
    static var containerd: String { "/run/containerd/containerd.sock" }

    var nodeService: String { "kubelet" }
    var programs: Set<String> { [image.versionProgram] }
    /// The directory of Corbel's own files. The rest of `/etc` does not outlast a repave.
    var stateDirectory: String { "/etc/kubernetes/\(name)" }
    var hostCA: String { stateDirectory + "/corbel-hosts.crt" }
    /// The service starts only once this file exists.
    var roleFile: String { stateDirectory + "/role" }
    var hardening: Hardening { Hardening(directory: joinMaterial.directory) }

    /// Returns the arguments of ``hardening`` for a component, together with others.
    func hardened(_ component: Hardening.Component, _ others: [String: String] = [:]) -> [String: String] {
        var arguments = others
        for argument in hardening.arguments(of: component) { arguments[argument.name] = argument.value }
        return arguments
    }

    /// The arguments of the API server that the agent depends on: it probes `/readyz` without credentials, presents the
    /// host's certificate, and listens on the same port at the site's address.
    var ownedAPIServerArguments: [String: String] {
        ["anonymous-auth": "true", "client-ca-file": layout.clientCABundle, "permit-port-sharing": "true"]
    }

    /// Returns the unit, with these lines in its section `Service`. The service does not notify systemd, since a start
    /// would then wait for the cluster's quorum.
    func unit(_ lines: [String]) -> HostFile {
        let text = """
            [Unit]
            Description=Kubernetes node (\(name))
            Wants=network-online.target containerd.service
            After=network-online.target containerd.service
            ConditionPathExists=\(roleFile)
            StartLimitIntervalSec=0

            [Service]
            EnvironmentFile=\(roleFile)
            \(lines.joined(separator: "\n"))
            Delegate=yes
            KillMode=mixed
            LimitNOFILE=1048576
            TasksMax=infinity
            Restart=always
            RestartSec=10

            """
        return HostFile(path: "/usr/lib/systemd/system/\(nodeService).service", text: text, mode: 0o600)
    }

    // MARK: Starting

    func write(_ file: HostFile) -> HostStep { HostStep("write \(file.path)", .writeFile(file)) }

    var sync: HostStep { HostStep("sync the disk", .run(["sync"], timeout: Self.timeout), mayFail: true) }
    var restart: HostStep { HostStep("restart \(name)", .restartService(nodeService)) }

    /// Validates the specification, and writes all files.
    func install(_ node: NodeSpecification, isFirst: Bool) throws -> [HostStep] {
        if isFirst, node.role != .controlPlane {
            let detail = "only a control-plane host can initialize a cluster"
            try node.requireValid([.invalid("role", .string(node.role.rawValue), detail)])
        }
        try validate(node)
        return configuration(node).map(write) + prerequisites(node)
    }

    func start(_ node: NodeSpecification) -> [HostStep] {
        let role = HostFile(path: roleFile, text: "ROLE=\(node.role == .controlPlane ? "server" : "agent")\n")
        return [sync, write(role)] + apply(node, restartsNode: true)
    }

    /// An API server is ready only once its host's member has joined the datastore.
    func ready(_ node: NodeSpecification) -> [HostStep] {
        let server = HostStep("wait for this host's API server", .waitFor(.localAPIServerReady, timeout: Self.timeout))
        let registered = HostStep(
            "wait for the node to register", .waitFor(.nodeRegistered(node.nodeName), timeout: Self.timeout))
        return (node.role == .controlPlane ? [server] : []) + [registered, sync]
    }

    var bundleClientCAs: HostStep {
        HostStep(
            "write \(layout.clientCABundle)", .concatenate(layout.clientCAs + [hostCA], into: layout.clientCABundle),
            onlyIf: layout.clientCAs.map { .fileHasContent($0) })
    }

    private func prerequisites(_ node: NodeSpecification) -> [HostStep] {
        guard node.role == .controlPlane else { return prepare(node) }
        let writeCA = write(HostFile(path: hostCA, text: node.hostCA))
        return prepare(node) + [writeCA, bundleClientCAs] + hardening.writePolicies
    }

    private func validate(_ node: NodeSpecification) throws {
        try node.requireValid(problems(kubernetesVersion: node.kubernetesVersion, values: node.values))
    }

    // MARK: Changes

    func confirmVersion(_ node: NodeSpecification) -> [HostStep] {
        [HostStep("check the version of \(name)", .confirmVersion(of: image.versionProgram, node.kubernetesVersion))]
    }

    func configure(_ node: NodeSpecification, restartsNode: Bool) throws -> [HostStep] {
        try validate(node)
        let hasVersion = HostCondition.hasVersion(program: image.versionProgram, version: node.kubernetesVersion)
        let steps = prerequisites(node) + apply(node, after: waitForQuorum(node), restartsNode: restartsNode)
        return steps.map { step in
            var step = step
            step.onlyIf += [.fileExists(roleFile), hasVersion]
            return step
        }
    }

    func repair(_ node: NodeSpecification) throws -> [HostStep] {
        try validate(node)
        let wait = HostStep(
            "wait for this host's API server", .waitFor(.localAPIServerReady, timeout: Defaults.outageThreshold),
            mayFail: true)
        return prerequisites(node) + apply(node, restartsNode: true) + [wait]
    }

    /// The service itself upgrades the cluster-wide components.
    func upgrade(
        _ node: NodeSpecification, from current: String, isFirst: Bool, restartsNode: Bool
    ) throws -> [HostStep] {
        try validate(node)
        try node.requireValid(VersionSkew.check(upgradeFrom: current, to: node.kubernetesVersion))
        let steps = waitForQuorum(node) + apply(node, restartsNode: false)
        return restartsNode ? steps + [restart] + ready(node) : steps
    }

    var etcdVersionValue: [String]? { nil }

    func undoUpgrade(_ node: NodeSpecification, from current: String) throws -> UndoPlan {
        try validate(node)
        let changesMinor = SemanticVersion(current)?.minor != SemanticVersion(node.kubernetesVersion)?.minor
        let remains =
            "\(datastore.name) may have data that only Kubernetes \(current) can read; if the host does not start, "
            + "restore the snapshot from before the upgrade"
        return UndoPlan(
            steps: apply(node, restartsNode: true),
            cannotBeUndone: node.role == .controlPlane && changesMinor ? [remains] : [])
    }

    /// A restart of the service also restarts the host's member.
    func waitForQuorum(_ node: NodeSpecification) -> [HostStep] {
        let wait = HostStep(
            "wait until \(datastore.name) keeps its quorum without this member",
            .waitFor(.datastoreKeepsQuorum(node.nodeName), timeout: Self.timeout))
        return node.role == .controlPlane ? [wait] : []
    }

    /// Writes the configuration, unless it is applied. The record of that is absent meanwhile, so that an interrupted
    /// change is applied again, forward or back.
    private func apply(_ node: NodeSpecification, after first: [HostStep] = [], restartsNode: Bool) -> [HostStep] {
        let files = configuration(node)
        let hash = StableHash.of(files.flatMap { Array($0.path.utf8) + $0.content })
        let applied = HostFile(path: stateDirectory + "/applied", text: "\(hash)\n")
        var steps = first + [HostStep("record that the configuration is changing", .remove(path: applied.path))]
        steps += files.map(write)
        if restartsNode { steps.append(restart) }
        steps.append(HostStep("record that the configuration is applied", .writeFile(applied)))
        return steps.map { step in
            var step = step
            step.unless.append(.fileIs(applied))
            return step
        }
    }

    // MARK: Resetting

    func reset(_ node: NodeSpecification) -> [HostStep] {
        let unmount = "grep -o ' /var/lib/kubelet/[^ ]*' /proc/self/mounts | sort -r | xargs -r umount --lazy"
        let stop = [
            HostStep("keep \(name) from starting", .remove(path: roleFile)),
            HostStep("stop \(name)", .stopService(nodeService), mayFail: true),
            PodNetwork.removeContainers(timeout: Self.timeout),
            HostStep("make containerd forget their pods", .restartService("containerd"), mayFail: true),
            // This must succeed, since the next steps leave alone what is still mounted.
            HostStep("unmount the volumes of pods", .shell(unmount, timeout: Self.timeout)),
        ]
        let directories = [dataDirectory, "/var/lib/kubelet", "/var/lib/cni", "/etc/kubernetes"]
        return stop + directories.map { HostStep("remove \($0)", .remove(path: $0)) } + PodNetwork.reset(node)
    }
}

extension NodeSpecification {
    var config: JSONValue { values["cluster", "config"] ?? [:] }
    var labelArguments: [String] { labels.map { "\($0.key)=\($0.value)" }.sorted() }

    /// The node's taints, and one that keeps pods away until the site knows that the host belongs to the cluster.
    var taintArguments: [String] {
        let usual = role == .controlPlane ? ["\(WellKnown.controlPlaneNode):NoSchedule"] : []
        let own = taints?.map(KubeadmConfiguration.text(ofTaint:)) ?? usual
        return own + ["\(WellKnown.uninitializedNode):NoSchedule"]
    }
}
