import CorbelAPI
public import HostStateMachine

/// Moves a running node to another version or another configuration, both with `kubeadm upgrade`. It restarts the
/// static pods that change, and restores those that fail to start. `Kubeadm+Convergence.swift` has the steps for
/// what it leaves as it is.
extension Kubeadm {
    public func upgrade(
        _ node: NodeSpecification, from current: String, isFirst: Bool, restartsNode: Bool = true
    ) throws -> [HostStep] {
        let problems = VersionSkew.check(upgradeFrom: current, to: node.kubernetesVersion)
        if !problems.isEmpty { throw StatusError.invalid(GroupKind("", "NodeSpecification"), node.nodeName, problems) }
        // `upgrade apply` also upgrades the cluster-wide components.
        let applies = isFirst && node.runsAPIServer
        var first = removeObsoleteFlag(node)
        if node.role == .controlPlane { first += try startControlPlane(node) }
        if node.runsAPIServer {
            first += pointKubelet(at: node.balancer) + [waitForEtcd(node)] + waitForControlPlane(node)
        }
        first += renderWitnessEtcd(node, onlyIf: [.fileExists(Self.etcdLog)])
        if applies {
            // kubeadm refuses to apply while a control-plane node is not Ready.
            first.append(HostStep("wait for the node", .waitFor(.nodeReady(node.nodeName), timeout: Self.stepTimeout)))
        }
        let words = applies ? ["apply", "--yes", "v\(node.kubernetesVersion)"] : ["node"]
        var run = [try runUpgrade(node, words)]
        if node.runsAPIServer { run = [checkRoomForEtcdCopy, try invalidate(.etcd, node)] + run + [waitForEtcd(node)] }
        let steps = first + prepareUpgrade(node) + run
        return try files(node) + apply(node, by: steps, restartsNode: restartsNode) + ready(node)
    }

    public func confirmVersion(_ node: NodeSpecification) -> [HostStep] {
        [HostStep("check the version of kubelet", .confirmVersion(of: "kubelet", node.kubernetesVersion))]
    }

    public func configure(_ node: NodeSpecification, restartsNode: Bool = false) throws -> [HostStep] {
        // An agent that starts during an upgrade renders the previous configuration, and leaves the rest to the
        // upgrade.
        let hasTargetVersion = HostCondition.hasVersion(program: "kubelet", version: node.kubernetesVersion)
        let steps =
            try changeAddress(node) + apply(node, by: reconfigure(node), restartsNode: restartsNode)
            + configureKubeProxy(node) + installCoreDNS(node)
        return try files(node)
            + steps.map { step in
                var step = step
                step.onlyIf.append(hasTargetVersion)
                return step
            }
    }

    public func repair(_ node: NodeSpecification) throws -> [HostStep] {
        let isUp: HostCondition = node.isWitness ? .datastoreMemberVotes(node.nodeName) : .localAPIServerReady
        let wait = HostStep(
            "wait for this host's \(node.isWitness ? "etcd member" : "API server")",
            .waitFor(isUp, timeout: Defaults.outageThreshold), mayFail: true)
        // A kubelet that has reached no API server since its start does not replace a static pod that has changed.
        var restart = restartKubelet
        restart.unless = [isUp]
        let isApplied = try isApplied(node)
        var steps = try beginChange(node) + [invalidate(.etcd, node)] + startControlPlane(node)
        steps += try repairControlPlane(node) + applyEtcdQuota(node) + [sync, restart, wait]
        return try files(node)
            + steps.map { step in
                var step = step
                // The host has waited for its components already.
                step.gracePeriod = .zero
                step.unless.insert(contentsOf: isApplied, at: 0)
                return step
            }
    }

    /// Returns the steps that give the static pods their configuration.
    private func reconfigure(_ node: NodeSpecification) throws -> [HostStep] {
        guard node.role == .controlPlane else { return [] }
        var steps = try startControlPlane(node) + repairControlPlane(node)
        if node.isWitness { return steps + renderWitnessEtcd(node, onlyIf: Self.canRenderEtcd) }
        let keepsEtcd = [HostCondition.fileIs(try record(of: .etcd, node))]
        let quorum = HostStep(
            "wait until etcd keeps its quorum without this member",
            .waitFor(.datastoreKeepsQuorum(node.nodeName), timeout: Self.stepTimeout))
        steps += ([quorum] + pointKubelet(at: node.balancer)).skipped(if: keepsEtcd)
        // The configuration that is being replaced may be what keeps the API server from reaching kubelet.
        steps += waitForControlPlane(node, requiresMirrorPods: false)
        let words = ["node", "--certificate-renewal=false"]
        var withoutEtcd = try runUpgrade(node, words + ["--etcd-upgrade=false"])
        withoutEtcd.onlyIf = keepsEtcd
        let withEtcd = try [checkRoomForEtcdCopy, invalidate(.etcd, node), runUpgrade(node, words), waitForEtcd(node)]
        return steps + prepareUpgrade(node) + [withoutEtcd] + withEtcd.skipped(if: keepsEtcd)
    }

    public func undoUpgrade(_ node: NodeSpecification, from current: String) throws -> UndoPlan {
        let image = "kube-apiserver:v\(node.kubernetesVersion)"
        let manifests = HostStep(
            "write the manifests of Kubernetes \(node.kubernetesVersion)", renderManifests,
            unless: [.fileContains(Self.manifest(of: "kube-apiserver"), text: image)])
        let etcd = node.role == .controlPlane ? restoreEtcdVersion(node) : []
        let steps = try files(node) + [clearApplied] + etcd + (node.runsAPIServer ? [manifests, sync] : [])
        return UndoPlan(
            steps: steps, cannotBeUndone: irreversibleChanges(node, from: current),
            inspection: node.role == .controlPlane ? Self.reportUpgradedEtcd : nil)
    }

    /// A member that responds is not downgraded. Only its manifest shows whether the upgrade came that far.
    private static let reportUpgradedEtcd = """
        set -eu
        tag() { sed -n 's|.*/etcd:||p' | grep .; }
        running=$(grep ' image: ' \(manifest(of: "etcd")) | tag)
        previous=$(kubeadm config images list --config \(configurationPath) | tag)
        [ "$running" = "$previous" ] ||
            echo "etcd stays upgraded to $running on this host, because $previous may not read its data"
        """

    /// The changes that a rollback cannot undo.
    private func irreversibleChanges(_ node: NodeSpecification, from current: String) -> [String] {
        guard node.role == .controlPlane, let from = SemanticVersion(current),
            let to = SemanticVersion(node.kubernetesVersion),
            from.minor != to.minor
        else { return [] }
        return [
            "objects may remain in a storage version that only Kubernetes \(from.major).\(from.minor) can read; "
                + "the etcd snapshot from before the upgrade has the earlier versions",
            "CoreDNS and kube-proxy may keep their versions from Kubernetes \(current)",
        ]
    }

    /// Runs the steps and configures kubelet, unless that has already completed with this exact configuration.
    private func apply(_ node: NodeSpecification, by middle: [HostStep], restartsNode: Bool) throws -> [HostStep] {
        var steps = try beginChange(node) + middle + renderKubelet(node) + [installKubeletFiles]
        steps += try removeFormerPolicies(node) + removeRendered
        // kubeadm only waits until the new API server's pod runs.
        if node.runsAPIServer { steps += [waitForLocalAPIServer] + pointKubelet(at: node.localAPIServer) }
        if restartsNode { steps.append(restartKubelet) }
        return try steps.skipped(if: isApplied(node)) + recordApplied(node)
    }

    /// Returns the steps that every `kubeadm upgrade` needs first.
    private func prepareUpgrade(_ node: NodeSpecification) -> [HostStep] {
        let wait = HostStep("wait for the API server", .waitFor(.apiServerReady, timeout: Self.stepTimeout))
        // kubeadm copies etcd's data at every upgrade and keeps the copies. Now that the API server is ready, the
        // older ones are no longer needed.
        let remove = HostStep("remove the files of earlier upgrades", .remove(path: "/etc/kubernetes/tmp"))
        return [wait] + (node.runsAPIServer ? [publish] : []) + [remove]
    }

    private func runUpgrade(_ node: NodeSpecification, _ words: [String]) throws -> HostStep {
        let values = try KubeadmValues(node)
        let options = (node.runsAPIServer ? ["--patches=\(values.initPatches)"] : []) + values.ignoringErrorsInUpgrades
        return HostStep(
            "run kubeadm upgrade", .run(["kubeadm", "upgrade"] + words + options, timeout: Self.imagePullTimeout),
            clusterErrors: Self.clusterChecks, startErrors: Self.etcdErrors)
    }

    /// On a full disk, kubeadm's copy would use up the reserved blocks on which etcd still runs.
    private var checkRoomForEtcdCopy: HostStep {
        let script = """
            needed=$(du -sm \(Self.etcdDataDirectory) | cut -f 1)
            free=$(df -m --output=avail /etc/kubernetes | tail -n 1)
            [ $free -gt $needed ] || { echo "the disk is too full: free $needed MiB" >&2; exit 1; }
            """
        return HostStep("check that a copy of etcd's data fits", .shell(script, timeout: HostStep.commandTimeout))
    }

    /// The preflight checks of `kubeadm upgrade` that depend on other nodes, on the cluster's objects or on a registry.
    private static let clusterChecks = [
        "[ERROR CreateJob]", "[ERROR ControlPlaneNodesReady]", "[ERROR CoreDNS", "[ERROR ImagePull]",
    ]

    /// What kubeadm reports after it has rolled etcd back itself. With one member, each retry would be an outage.
    private static let etcdErrors = ["upgrade the etcd cluster", "local etcd cluster", "for component etcd"]

    /// Uploads the configuration to the cluster's ConfigMaps, from which `kubeadm upgrade` reads it.
    private var publish: HostStep {
        HostStep(
            "publish the configuration", kubeadm("init", "phase", "upload-config", "all", timeout: Self.stepTimeout))
    }

    /// kubelet refuses to start with an argument that it no longer knows. `kubeadm upgrade` removes the argument from
    /// the file only if the new kubelet is installed already.
    private func removeObsoleteFlag(_ node: NodeSpecification) -> [HostStep] {
        guard let version = SemanticVersion(node.kubernetesVersion), (version.major, version.minor) >= (1, 35) else {
            return []
        }
        let flag = "s/ *--pod-infra-container-image=[^ \"]*//g"
        return [
            HostStep(
                "remove the flag that kubelet 1.35 no longer has",
                .run(["sed", "-i", flag, "/var/lib/kubelet/kubeadm-flags.env"], timeout: HostStep.commandTimeout),
                mayFail: true)
        ]
    }

    /// kubelet refuses to start if it finds the state of another CPU or memory policy than the configured one
    /// (https://kubernetes.io/docs/tasks/administer-cluster/cpu-management-policies/).
    func removeFormerPolicies(_ node: NodeSpecification) throws -> [HostStep] {
        let values = try KubeadmValues(node)
        let document = node.isFirst ? values.initConfiguration : values.joinConfiguration
        let flags = KubeletFlags(Self.arguments(document["nodeRegistration", "kubeletExtraArgs"]))
        let configuration = flags.applied(to: values.kubeletConfiguration)
        return [("cpu", "none"), ("memory", "None")].map { manager, defaultValue in
            let policy = configuration["\(manager)ManagerPolicy"]?.stringValue ?? defaultValue
            let state = "/var/lib/kubelet/\(manager)_manager_state"
            return HostStep(
                "remove the state of kubelet's former \(manager) policy", .remove(path: state),
                onlyIf: [.fileExists(state)], unless: [.fileContains(state, text: "\"\(policy)")])
        }
    }

    /// `kubelet --version` reports the installed program, not the running one, so kubelet restarts in any case.
    var restartKubelet: HostStep { HostStep("restart kubelet", .restartService(Self.kubeletService)) }
}

/// The record of the configuration with which kubeadm has completed. It is absent while kubeadm applies another one, so
/// that an interrupted change is applied again, forward or back.
extension Kubeadm {
    private func applied(_ node: NodeSpecification, isLegacy: Bool = false) throws -> HostFile {
        var file = try configuration(node, isLegacy: isLegacy)
        file.path = Self.appliedPath
        return file
    }

    /// Returns conditions of which one holds if the node runs this configuration.
    ///
    /// What Corbel 0.1 has applied counts too. The plan for a new agent announces no restart of the API server, so that
    /// gets the newer argument with the next change of Kubernetes.
    private func isApplied(_ node: NodeSpecification) throws -> [HostCondition] {
        let current = try applied(node)
        let earlier = try applied(node, isLegacy: true)
        return [.fileIs(current)] + (earlier == current ? [] : [.fileIs(earlier)])
    }

    func recordApplied(_ node: NodeSpecification) throws -> [HostStep] {
        let parts = try (node.role == .controlPlane ? [Part.etcd, .certificates] : []).map { try confirm($0, node) }
        let record = HostStep("record that the configuration is applied", .writeFile(try applied(node)))
        return try ([sync] + parts + [record]).skipped(if: [.fileExists(Self.appliedPath)])
            + (node.runsAPIServer ? [Part.address, .kubeProxy, .coreDNS] : [.address, .kubeProxy]).map {
                try adopt($0, node)
            }
    }

    /// Comes before any step that changes the node. It needs neither kubelet nor an API server.
    private func beginChange(_ node: NodeSpecification) throws -> [HostStep] {
        let steps = try [clearApplied, adopt(.kubeProxy, node), invalidate(.kubeProxy, node)] + forgetPatches(node)
        guard node.role == .controlPlane else { return steps }
        return try [removeFormerPatches] + steps + issueServerCertificates(node)
    }

    /// kubeadm does not sync what it writes.
    var sync: HostStep { HostStep("sync the disk", .run(["sync"], timeout: Self.stepTimeout), mayFail: true) }

    var clearApplied: HostStep {
        HostStep("record that the configuration is changing", .remove(path: Self.appliedPath))
    }
}
