import CorbelAPI
public import HostStateMachine

/// Kubernetes as set up by kubeadm, with etcd on the control-plane hosts (stacked).
///
/// A new etcd member joins as a learner, and kubeadm promotes it once it has caught up, so a host that never comes up
/// cannot cost the cluster its quorum (`EtcdLearnerMode`, on since Kubernetes 1.29).
public struct Kubeadm: KubernetesDistribution {
    public init() {}

    public var name: String { "kubeadm" }
    public var nodeService: String { "kubelet" }
    public var programs: Set<String> { ["kubeadm", "kubelet"] }

    static let configurationPath = "/etc/kubernetes/corbel/kubeadm.json"
    /// The configuration with which kubeadm has completed; absent while kubeadm runs and after it was interrupted.
    static let appliedPath = "/etc/kubernetes/corbel/kubeadm-applied.json"
    /// Exists from the moment at which `kubeadm init` may leave traces.
    private static let begunPath = "/etc/kubernetes/corbel/begun"
    static let kubeletService = "kubelet"
    static let kubeletKubeconfig = "/etc/kubernetes/kubelet.conf"
    /// The static pods of the control plane, apart from etcd.
    static let components = ["kube-apiserver", "kube-controller-manager", "kube-scheduler"]
    static let patience: Duration = .seconds(300)
    static let imagePullTimeout: Duration = .seconds(900)

    /// Returns the file that kubeadm reads. Equal specifications give equal bytes.
    ///
    /// - Throws: ``StatusError`` (`Invalid`) that names the invalid fields.
    public func configuration(_ node: NodeSpecification) throws -> HostFile {
        let values = try KubeadmValues(node)
        let documents = KubeadmConfiguration(node: node, values: values).documents
        // kubeadm reads JSON as YAML, with `---` between documents.
        let text = documents.map(\.prettyText).joined(separator: "\n---\n") + "\n"
        return HostFile(path: Self.configurationPath, text: text, mode: 0o600)
    }

    public func initialize(_ node: NodeSpecification) throws -> [HostStep] {
        guard node.role == .controlPlane else {
            let problem = FieldError.invalid(
                "role", .string(node.role.rawValue), "only a control-plane host can initialise a cluster")
            throw StatusError.invalid(GroupKind("", "NodeSpecification"), node.nodeName, [problem])
        }
        // The flag replaces the configuration's own list.
        let skipped = try ["preflight"] + (KubeadmValues(node).initConfiguration["skipPhases"]?.stringList ?? [])
        return try files(node) + [
            // Only an interrupted attempt of our own can have left traces. It is repeated from the start, which every
            // phase tolerates, and etcd keeps its data.
            HostStep(
                "run the preflight checks",
                kubeadm("init", "phase", "preflight", timeout: Self.imagePullTimeout),
                unless: [.fileExists(Self.begunPath)]),
            HostStep(
                "record that the cluster is being initialised",
                .writeFile(HostFile(path: Self.begunPath, content: []))),
        ] + firstClientAuthorities(node) + [
            HostStep(
                "initialise the cluster",
                kubeadm(
                    "init", "--skip-phases=\(skipped.joined(separator: ","))", "--skip-token-print",
                    timeout: Self.imagePullTimeout),
                unless: [.fileExists(Self.appliedPath)])
        ] + noteApplied(node) + ready(node)
    }

    public func join(_ node: NodeSpecification) throws -> [HostStep] {
        try files(node) + [
            HostStep("wait for the API server", .waitFor(.apiServerReady, timeout: Self.patience)),
            // kubeadm does not continue an interrupted join. It fails, and the host is reset and joins again.
            HostStep(
                "join the cluster", kubeadm("join", timeout: Self.imagePullTimeout),
                unless: [.fileExists(Self.appliedPath)]),
        ] + noteApplied(node) + ready(node)
    }

    public func reset(_ node: NodeSpecification) -> [HostStep] {
        let directories = [
            "/etc/kubernetes", "/var/lib/etcd", "/var/lib/kubelet", "/var/lib/cni",
        ]
        return [
            HostStep("stop kubelet", .stopService(Self.kubeletService), mayFail: true),
            HostStep("reset", .run(["kubeadm", "reset", "--force"], timeout: Self.patience), mayFail: true),
        ] + directories.map { HostStep("remove \($0)", .remove(path: $0)) } + resetNetwork
    }

    /// The next cluster has its own network, and other addresses for the bridge of its pods.
    private var resetNetwork: [HostStep] {
        let timeout = HostStep.commandTimeout
        let links = ["cni0", "flannel.1", "kube-ipvs0"].map { link in
            HostStep("delete the link \(link)", .run(["ip", "link", "delete", link], timeout: timeout), mayFail: true)
        }
        // kubeadm leaves kube-proxy's rules. Unless the next cluster has a kube-proxy that replaces them, they send
        // requests for its services to pods of the former one.
        let rules = ["iptables", "ip6tables"].map { program in
            HostStep(
                "remove kube-proxy's rules from \(program)",
                .shell("\(program)-save | grep -v KUBE- | \(program)-restore", timeout: timeout), mayFail: true)
        }
        let tables = ["ip", "ip6"].map { family in
            HostStep(
                "remove kube-proxy's nftables for \(family)",
                .run(["nft", "delete", "table", family, "kube-proxy"], timeout: timeout), mayFail: true)
        }
        // containerd watches the directory that it found at startup, and would notice nothing in a new one.
        let networks = "/etc/cni/net.d"
        return links + rules + tables + [
            HostStep(
                "empty \(networks)",
                .run(["find", networks, "-mindepth", "1", "-delete"], timeout: timeout),
                onlyIf: [.fileExists(networks)])
        ]
    }
}

extension Kubeadm {
    /// Writes the files that kubeadm and the API server read, as far as they can exist yet.
    func files(_ node: NodeSpecification) throws -> [HostStep] {
        [HostStep("write \(Self.configurationPath)", .writeFile(try configuration(node)))] + clientAuthorities(node)
    }

    /// Does the same as `clientAuthorities` before kubeadm has created the cluster's own authority.
    private func firstClientAuthorities(_ node: NodeSpecification) -> [HostStep] {
        let steps = clientAuthorities(node)
        if steps.isEmpty { return [] }
        let authority = HostStep(
            "create the cluster's authority", kubeadm("init", "phase", "certs", "ca", timeout: Self.patience),
            unless: [.fileExists(node.certificates.clusterAuthority)])
        return [authority] + steps
    }

    /// Has the API server accept the certificates of Corbel's hosts as well as those that the cluster itself issues.
    private func clientAuthorities(_ node: NodeSpecification) -> [HostStep] {
        guard node.role == .controlPlane, !node.hostAuthority.isEmpty else { return [] }
        let places = node.certificates
        return [
            HostStep(
                "write \(places.hostAuthority)",
                .writeFile(HostFile(path: places.hostAuthority, text: node.hostAuthority))),
            HostStep(
                "write \(places.clientAuthorities)",
                .concatenate([places.clusterAuthority, places.hostAuthority], into: places.clientAuthorities),
                onlyIf: [.fileExists(places.clusterAuthority)]),
        ]
    }

    func kubeadm(_ words: String..., timeout: Duration) -> HostStep.Operation {
        .run(["kubeadm"] + words + ["--config", Self.configurationPath], timeout: timeout)
    }

    /// Waits until the node is registered, and on a control-plane host until its etcd member votes. Whether the node
    /// becomes Ready is left to validation: without a network it cannot.
    func ready(_ node: NodeSpecification) -> [HostStep] {
        let member = HostStep(
            "wait for the etcd member to vote", .waitFor(.etcdMemberVotes(node.nodeName), timeout: Self.patience))
        let registered = HostStep(
            "wait for the node to register", .waitFor(.nodeRegistered(node.nodeName), timeout: Self.patience))
        return (node.role == .controlPlane ? [member] : []) + [registered]
    }
}
