import CorbelAPI
public import HostStateMachine

/// Kubernetes as set up by kubeadm, with etcd on the control-plane hosts (stacked).
///
/// A new etcd member joins as a learner, and kubeadm promotes it once it has caught up, so a host that never starts
/// cannot cost the cluster its quorum (`EtcdLearnerMode`, on since Kubernetes 1.29).
public struct Kubeadm: KubernetesDistribution {
    public init() {}

    public var name: String { "kubeadm" }
    public var packName: String { "edge-k8s" }
    public var nodeService: String { Self.kubeletService }
    public var programs: Set<String> { ["kubeadm", "kubelet"] }

    static let configurationPath = stateDirectory + "/kubeadm.json"
    /// The configuration with which kubeadm has completed; absent while kubeadm runs and after it was interrupted.
    static let appliedPath = stateDirectory + "/kubeadm-applied.json"
    /// Exists once `kubeadm init` may have changed the host.
    private static let initStartedPath = stateDirectory + "/init-started"
    static let kubeletService = "kubelet"
    /// The static pods of the control plane, apart from etcd.
    static let components = ["kube-apiserver", "kube-controller-manager", "kube-scheduler"]
    /// The keys of kubeadm's documents that have the arguments of a program.
    static let argumentKeys = ["extraArgs", "kubeletExtraArgs"]
    static let stepTimeout: Duration = .seconds(300)
    static let imagePullTimeout: Duration = .seconds(900)

    /// Returns the file that kubeadm reads. Equal specifications give equal bytes.
    ///
    /// - Throws: ``StatusError`` (`Invalid`) that names the invalid fields.
    public func configuration(_ node: NodeSpecification) throws -> HostFile {
        try configuration(node, isLegacy: false)
    }

    func configuration(_ node: NodeSpecification, isLegacy: Bool) throws -> HostFile {
        let values = try KubeadmValues(node).hardened
        let documents = KubeadmConfiguration(node: node, values: values, isLegacy: isLegacy).documents
        return Self.file(at: Self.configurationPath, with: documents, for: node)
    }

    static func file(at path: String, with given: [JSONValue], for node: NodeSpecification) -> HostFile {
        let documents = KubeadmV1beta3.applies(to: node.kubernetesVersion) ? KubeadmV1beta3.converted(given) : given
        // kubeadm reads JSON as YAML, with `---` between documents.
        let text = documents.map(\.prettyText).joined(separator: "\n---\n") + "\n"
        return HostFile(path: path, text: text, mode: 0o600)
    }

    public func initialize(_ node: NodeSpecification) throws -> [HostStep] {
        let preflight = kubeadm("init", "phase", "preflight", timeout: Self.imagePullTimeout)
        var steps = try initialize(node, preflight: preflight)
        // The first step has to create the layout's marker.
        steps.insert(Self.hardening.createEncryptionKey, at: 1)
        return steps
    }

    /// kubeadm uses the CAs and keys that it finds, and etcd the data.
    public func restore(_ node: NodeSpecification) throws -> [HostStep] {
        let allowsData = try KubeadmValues(node).ignoringPreflightErrors(and: ["DirAvailable--var-lib-etcd"])
        let preflight = kubeadm("init", "phase", "preflight", options: allowsData, timeout: Self.imagePullTimeout)
        // The snapshot has CoreDNS and kube-proxy, perhaps with changes of the cluster's users.
        return try initialize(node, preflight: preflight, skipping: ["addon"])
    }

    private func initialize(
        _ node: NodeSpecification, preflight: HostStep.Operation, skipping phases: [String] = []
    ) throws -> [HostStep] {
        guard node.runsAPIServer else {
            let problem = FieldError.invalid(
                "role", .string(node.role.rawValue), "only a control-plane host can initialize a cluster")
            throw StatusError.invalid(GroupKind("", "NodeSpecification"), node.nodeName, [problem])
        }
        // The flag replaces the configuration's own list.
        let given = try KubeadmValues(node).initConfiguration["skipPhases"]?.stringList ?? []
        let skipped = ["preflight"] + phases + given
        // Preflight would fail on the files of an interrupted attempt. Every other phase can be repeated, and etcd
        // keeps its data.
        let checks = HostStep("run the preflight checks", preflight, unless: [.fileExists(Self.initStartedPath)])
        var first = try files(node)
        // kubeadm runs a phase that the command names, even if the configuration skips it.
        if !given.contains("preflight") { first.append(checks) }
        return try first + [
            HostStep(
                "record that the cluster is being initialized",
                .writeFile(HostFile(path: Self.initStartedPath, content: [])))
        ] + firstClientCAs(node) + [
            HostStep(
                "initialize the cluster",
                kubeadm(
                    "init", "--skip-phases=\(skipped.joined(separator: ","))", "--skip-token-print",
                    timeout: Self.imagePullTimeout),
                unless: [.fileExists(Self.appliedPath)])
        ] + recordApplied(node) + ready(node)
    }

    public func join(_ node: NodeSpecification) throws -> [HostStep] {
        let joining = [
            HostStep("wait for the API server", .waitFor(.apiServerReady, timeout: Self.stepTimeout)),
            // kubeadm does not continue an interrupted join. It fails, and the host is reset and joins again.
            HostStep(
                "join the cluster", kubeadm("join", timeout: Self.imagePullTimeout),
                unless: [.fileExists(Self.appliedPath)]),
        ]
        return try files(node) + markWitness(node) + joining + adjustJoinedKubelet(node) + keepOnlyEtcd(node)
            + recordApplied(node) + ready(node)
    }

    public func reset(_ node: NodeSpecification) -> [HostStep] {
        let directories = [
            "/etc/kubernetes", Self.etcdDataDirectory, "/var/lib/kubelet", "/var/lib/cni",
        ]
        var steps = [HostStep("stop kubelet", .stopService(Self.kubeletService), mayFail: true)] + PodNetwork.detach
        steps.append(
            HostStep("reset", .run(["kubeadm", "reset", "--force"], timeout: Self.stepTimeout), mayFail: true))
        // kubeadm misses a pod that containerd was still creating when kubelet stopped.
        steps.append(PodNetwork.removeContainers(timeout: Self.stepTimeout))
        return steps + directories.map { HostStep("remove \($0)", .remove(path: $0)) } + PodNetwork.reset(node)
    }
}

extension Kubeadm {
    /// Writes the files that kubeadm and the API server read, apart from those whose inputs do not exist yet.
    func files(_ node: NodeSpecification) throws -> [HostStep] {
        [HostStep("write \(Self.configurationPath)", .writeFile(try configuration(node)))] + clientCAs(node)
            + (node.role == .controlPlane ? Self.hardening.writePolicies : [])
            + (try writePatches(node) + comparePatches(node))
    }

    /// Does the same as `clientCAs` before kubeadm has created the cluster's own CA.
    private func firstClientCAs(_ node: NodeSpecification) -> [HostStep] {
        let createCA = HostStep(
            "create the cluster's CA", kubeadm("init", "phase", "certs", "ca", timeout: Self.stepTimeout),
            unless: [.fileExists(Self.clusterCA)])
        return [createCA] + clientCAs(node)
    }

    /// Writes what follows from the cluster's CAs: the one that signs, and the bundle with which the API server accepts
    /// both the hosts' certificates and the cluster's own.
    private func clientCAs(_ node: NodeSpecification) -> [HostStep] {
        guard node.role == .controlPlane else { return [] }
        let signer = HostStep(
            "write \(Self.signingCA)", .copyFirstCertificate(of: Self.clusterCA, to: Self.signingCA),
            onlyIf: [.fileExists(Self.clusterCA)])
        if node.hostCA.isEmpty { return [signer] }
        return [
            signer,
            HostStep("write \(Self.hostCA)", .writeFile(HostFile(path: Self.hostCA, text: node.hostCA))),
            HostStep(
                "write \(Self.clientCABundle)",
                .concatenate([Self.clusterCA, Self.hostCA], into: Self.clientCABundle),
                onlyIf: [.fileExists(Self.clusterCA)]),
        ]
    }

    func kubeadm(_ words: String..., options: [String] = [], timeout: Duration) -> HostStep.Operation {
        .run(["kubeadm"] + words + options + ["--config", Self.configurationPath], timeout: timeout)
    }

    /// Waits until the node is registered, and on a control-plane host until its etcd member votes. Whether the node
    /// becomes Ready is left to validation: without a network it cannot.
    func ready(_ node: NodeSpecification) -> [HostStep] {
        let member = HostStep(
            "wait for the etcd member to vote",
            .waitFor(.datastoreMemberVotes(node.nodeName), timeout: Self.stepTimeout))
        let registered = HostStep(
            "wait for the node to register", .waitFor(.nodeRegistered(node.nodeName), timeout: Self.stepTimeout))
        return (node.role == .controlPlane ? [presentCrossCertificate, member] : []) + [registered]
    }
}
