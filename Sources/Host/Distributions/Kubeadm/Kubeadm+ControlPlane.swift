import CorbelAPI
import HostStateMachine

/// The steps that make a control-plane host ready for `kubeadm upgrade`, which changes only static pods that run.
///
/// A component that is only starting is not broken, so every repair of one that does not respond has a grace period.
extension Kubeadm {
    static let etcdLog = etcdDataDirectory + "/member/wal"
    private static let kubeletGracePeriod = Duration.seconds(60)
    /// After a power cut of a whole site, an etcd member also waits for the others, and the API server for etcd.
    private static let staticPodGracePeriod = Duration.seconds(180)

    /// Starts kubelet, with a manifest for each static pod.
    ///
    /// Both slots share kubelet's configuration, and one version may refuse to start with the other's, because of a
    /// feature gate for example. `kubeadm upgrade` writes it last, but first needs an API server, which needs kubelet.
    ///
    /// A worker does not need this: its API servers run on other hosts, and a rollback restores its previous
    /// configuration.
    func startControlPlane(_ node: NodeSpecification) throws -> [HostStep] {
        let start = HostStep(
            "start kubelet with its configuration",
            kubeadm("init", "phase", "kubelet-start", timeout: Self.stepTimeout),
            unless: [.serviceRuns(Self.kubeletService)], gracePeriod: Self.kubeletGracePeriod)
        // In this order, since a kubelet that keeps failing with the other configuration writes its state each time.
        return try renderMissingManifests(node) + [start] + removeFormerPolicies(node)
    }

    /// Renders static pod manifests that are missing or empty. kubeadm moves a manifest away before it puts the next
    /// one in place, and syncs neither, so a power cut may leave an empty one, or none. No upgrade renders a manifest
    /// that it does not find.
    private func renderMissingManifests(_ node: NodeSpecification) -> [HostStep] {
        let phases = [
            ("etcd", "etcd", "local"), ("kube-apiserver", "control-plane", "apiserver"),
            ("kube-controller-manager", "control-plane", "controller-manager"),
            ("kube-scheduler", "control-plane", "scheduler"),
        ]
        return phases.prefix(node.isWitness ? 1 : phases.count).map { component, phase, part in
            HostStep(
                "write the manifest of \(component)",
                kubeadm("init", "phase", phase, part, timeout: Self.stepTimeout),
                // The manifest names no other member. etcd knows them from its write-ahead log; without that it would
                // start a cluster of its own.
                onlyIf: component == "etcd" ? [.fileExists(Self.etcdLog)] : [],
                unless: [.fileHasContent(Self.manifest(of: component))])
        }
    }

    /// Replaces the manifests of an etcd member and an API server that do not start, for example because of an unknown
    /// flag.
    func repairControlPlane(_ node: NodeSpecification) -> [HostStep] {
        let etcd = HostStep(
            "write the manifest of an unresponsive etcd member", renderEtcd, onlyIf: Self.canRenderEtcd,
            unless: [.datastoreMemberVotes(node.nodeName)], gracePeriod: Self.staticPodGracePeriod)
        let others = HostStep(
            "write the manifests of the control plane", renderManifests, unless: [.localAPIServerReady],
            gracePeriod: Self.staticPodGracePeriod)
        return [etcd] + restoreEtcdVersion(node) + (node.isWitness ? [] : [others])
    }

    /// Returns an etcd member that does not start with another version to the configured one.
    ///
    /// etcd changes the format of its data only once all members run the next minor version, and the previous one then
    /// refuses to start. So if the configured version fails too, the saved manifest is restored.
    func restoreEtcdVersion(_ node: NodeSpecification) -> [HostStep] {
        let manifest = Self.manifest(of: "etcd")
        let saved = Self.stateDirectory + "/unresponsive-etcd.yaml"
        let votes = HostCondition.datastoreMemberVotes(node.nodeName)
        func copy(_ source: String, to target: String) -> HostStep.Operation {
            .shell("cp -p \(source) \(target) && sync", timeout: Self.stepTimeout)
        }
        let differs = [.fileExists(Self.etcdLog), .fileHasContent(manifest), Self.etcdHasConfiguredImage(false)]
        // A member that keeps running may only be waiting for a quorum, unless the others have one.
        let save = [
            HostStep(
                "save the manifest of a crashing etcd member", copy(manifest, to: saved), onlyIf: differs,
                unless: [votes, Self.etcdKeepsRunning], gracePeriod: Self.staticPodGracePeriod),
            HostStep(
                "save the manifest of an unresponsive etcd member", copy(manifest, to: saved),
                onlyIf: differs + [.apiServerReady], unless: [votes, .fileHasContent(saved)],
                gracePeriod: Self.staticPodGracePeriod),
        ]
        // A kubelet that has reached no API server since its start does not replace a static pod that has changed.
        let reload = HostStep("restart kubelet for etcd", .restartService(Self.kubeletService), mayFail: true)
        let trial = [
            HostStep("write the manifest of the configured etcd version", renderEtcd), sync, reload,
            HostStep("wait for the configured etcd version", .waitFor(votes, timeout: Self.stepTimeout), mayFail: true),
            HostStep("restore the saved manifest of etcd", copy(saved, to: manifest)), reload,
        ].map {
            HostStep($0.name, $0.operation, onlyIf: [.fileHasContent(saved)], unless: [votes], mayFail: $0.mayFail)
        }
        let remove = HostStep("remove the saved manifest of etcd", .remove(path: saved), onlyIf: [.fileExists(saved)])
        return save + trial + [remove]
    }

    /// kubeadm reports success while the other members have a quorum, even if this one keeps crashing. A retry would
    /// only leave the cluster without this member for longer.
    func waitForEtcd(_ node: NodeSpecification) -> HostStep {
        HostStep(
            "wait for this host's etcd member",
            .waitFor(.datastoreMemberVotes(node.nodeName), timeout: Self.stepTimeout), startErrors: ["timed out"])
    }

    /// Gives etcd the layer's quota without `kubeadm upgrade`, which fails while etcd is full.
    func applyEtcdQuota(_ node: NodeSpecification) throws -> [HostStep] {
        let arguments = try KubeadmValues(node).clusterConfiguration["etcd", "local", "extraArgs"]?.arrayValue ?? []
        guard let quota = arguments.last(where: { $0["name"] == "quota-backend-bytes" })?["value"]?.stringValue else {
            return []
        }
        return [
            HostStep(
                "write the manifest of etcd with its new quota", renderEtcd, onlyIf: Self.canRenderEtcd,
                unless: [.fileContains(Self.manifest(of: "etcd"), text: "--quota-backend-bytes=\(quota)\n")])
        ]
    }

    /// The member has to keep its version, since its data may not work with an earlier one.
    static let canRenderEtcd: [HostCondition] = [.fileExists(etcdLog), etcdHasConfiguredImage(true)]

    /// The brackets keep grep from finding itself.
    private static let etcdKeepsRunning = HostCondition.shell(
        "process=$(grep -lszx '[-]-data-dir=\(etcdDataDirectory)' /proc/[0-9]*/cmdline | head -n 1); "
            + "sleep 10; [ -e \"$process\" ]")

    /// Holds for neither value if kubeadm fails.
    private static func etcdHasConfiguredImage(_ expected: Bool) -> HostCondition {
        .shell(
            "image=$(kubeadm config images list --config \(configurationPath) | grep /etcd:) && "
                + "\(expected ? "" : "! ")grep -qF \"$image\" \(manifest(of: "etcd"))")
    }

    var renderEtcd: HostStep.Operation { kubeadm("init", "phase", "etcd", "local", timeout: Self.stepTimeout) }

    /// Needs no API server.
    var renderManifests: HostStep.Operation {
        kubeadm("init", "phase", "control-plane", "all", timeout: Self.stepTimeout)
    }

    /// Points kubelet at the API server with this address.
    ///
    /// kubelet normally uses the host's own, which is never older than it. While that server's etcd member restarts, it
    /// uses the balancer, or the node would become NotReady although other servers work. kubelet stops before the
    /// file changes, so that an interruption cannot leave it running with another server than the file names.
    func pointKubelet(at address: String) -> [HostStep] {
        let (path, url) = (Self.kubeletKubeconfig, "https://\(address)")
        let hasServer = HostCondition.fileContains(path, text: "server: ")
        let isSet = HostCondition.fileContains(path, text: "server: \(url)\n")
        return [
            HostStep("stop kubelet", .stopService(Self.kubeletService), onlyIf: [hasServer], unless: [isSet]),
            HostStep(
                "point kubelet at \(address)", .set("server", to: url, inKubeconfig: path), onlyIf: [hasServer],
                unless: [isSet]
            ),
            HostStep("start kubelet", .startService(Self.kubeletService)),
        ]
    }

    /// Waits until kubeadm sees the static pods as they are, and until the host's own API server is ready.
    ///
    /// kubeadm treats any change of a mirror pod's hash as the restart that it waits for, and another kubelet version
    /// may hash the same manifest differently. An API server that is starting rejects even the administrator.
    func waitForControlPlane(_ node: NodeSpecification, requiresMirrorPods: Bool = true) -> [HostStep] {
        let mirrorPods = HostCondition.mirrorPodsCurrent(["etcd"] + Self.components, node: node.nodeName)
        return [
            HostStep(
                "wait for the mirror pods of the control plane", .waitFor(mirrorPods, timeout: Self.stepTimeout),
                mayFail: !requiresMirrorPods),
            waitForLocalAPIServer,
        ]
    }

    var waitForLocalAPIServer: HostStep {
        HostStep("wait for this host's API server", .waitFor(.localAPIServerReady, timeout: Self.stepTimeout))
    }
}
