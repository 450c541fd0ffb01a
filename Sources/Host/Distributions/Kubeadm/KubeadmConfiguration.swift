import CorbelAPI

/// kubeadm's configuration documents (`kubeadm.k8s.io/v1beta4`,
/// https://kubernetes.io/docs/reference/config-api/kubeadm-config.v1beta4/), kubelet's and kube-proxy's.
///
/// Fields that follow from the cluster override the layer's values.
struct KubeadmConfiguration {
    var node: NodeSpecification
    var values: KubeadmValues
    /// Whether to leave out the arguments of the API server and of kubelet that Corbel 0.1 did not write.
    var isLegacy = false

    static let apiVersion: JSONValue = "kubeadm.k8s.io/v1beta4"
    /// The API server's argument for the CAs whose client certificates it accepts.
    static let clientCAFlag = "client-ca-file"
    /// The API server's argument that lets the agent listen on the same port at the site's address.
    static let portSharingFlag = "permit-port-sharing"
    /// The API server's argument for the time within which it closes its watches. It exists from Kubernetes 1.27 on.
    private static let watchGracePeriodFlag: JSONValue = "shutdown-watch-termination-grace-period"
    private static let taintsFlag = "register-with-taints"

    /// All documents, in the order of the file. Each kubeadm command uses those that it needs.
    var documents: [JSONValue] {
        [clusterConfiguration, initConfiguration, joinConfiguration, kubeletConfiguration, kubeProxyConfiguration]
            .compactMap { $0 }
    }

    /// Returns documents with which phases of `kubeadm init` render this host's files, even if it has joined instead.
    ///
    /// - Parameter directory: Takes the place of the directory of the certificates. There, kubeadm would keep existing
    ///   ones, and would treat a worker's CA, which has no key, as external.
    func documents(withCertificatesIn directory: String) -> [JSONValue] {
        var own = initConfiguration
        if !node.isFirst {
            for key in ["nodeRegistration", "patches"] { own[key] = joinConfiguration[key] }
        }
        let ca: JSONValue = ["authentication": ["x509": ["clientCAFile": .string(Kubeadm.clusterCA)]]]
        let cluster = clusterConfiguration.overlaid(with: ["certificatesDir": .string(directory)])
        return [cluster, own, ca.overlaid(with: kubeletConfiguration)]
    }

    private var clusterConfiguration: JSONValue {
        var over: JSONValue = [
            "apiVersion": Self.apiVersion, "kind": "ClusterConfiguration",
            "clusterName": .string(node.clusterName), "kubernetesVersion": .string("v\(node.kubernetesVersion)"),
            "controlPlaneEndpoint": .string(node.balancer), "certificatesDir": .string(Kubeadm.certificateDirectory),
            "networking": ["podSubnet": .string(node.podCIDR), "serviceSubnet": .string(node.serviceCIDR)],
        ]
        over["apiServer"] = ["certSANs": JSONValue(certificateNames), "extraArgs": .array(apiServerArguments)]
        over["controllerManager"] = ["extraArgs": .array(controllerManagerArguments)]
        return values.clusterConfiguration.overlaid(with: over)
    }

    private var controllerManagerArguments: [JSONValue] {
        let given = values.clusterConfiguration["controllerManager", "extraArgs"]?.arrayValue ?? []
        // The flags for single signers exclude this one.
        let setsSigner = given.contains { $0["name"]?.stringValue?.contains(/^cluster-signing-.*-file$/) == true }
        return given + (setsSigner ? [] : [["name": "cluster-signing-cert-file", "value": .string(Kubeadm.signingCA)]])
    }

    /// By default, kubeadm makes the API server trust only the cluster's own CA for client certificates.
    private var apiServerArguments: [JSONValue] {
        let given = values.clusterConfiguration["apiServer", "extraArgs"]?.arrayValue ?? []
        var arguments = given + [["name": .string(Self.portSharingFlag), "value": "true"]]
        if !isLegacy, node.runsAPIServer, SemanticVersion(node.kubernetesVersion)?.minor ?? 0 >= 27,
            !given.contains(where: { $0["name"] == Self.watchGracePeriodFlag })
        {
            arguments.insert(["name": Self.watchGracePeriodFlag, "value": "2s"], at: 0)
        }
        if node.hostCA.isEmpty { return arguments }
        return arguments + [
            ["name": .string(Self.clientCAFlag), "value": .string(Kubeadm.clientCABundle)]
        ]
    }

    /// The names in the API server's certificate. Every host reaches it through its own balancer on loopback.
    var certificateNames: [String] {
        let given = values.clusterConfiguration["apiServer", "certSANs"]?.arrayValue?.compactMap(\.stringValue) ?? []
        return Set(given + node.endpointHosts + [node.address, "localhost", "127.0.0.1"]).sorted()
    }

    private var initConfiguration: JSONValue {
        values.initConfiguration.overlaid(with: [
            "apiVersion": Self.apiVersion, "kind": "InitConfiguration", "localAPIEndpoint": localEndpoint,
            "nodeRegistration": registration(values.initConfiguration),
            "patches": ["directory": .string(values.initPatches)],
        ])
    }

    private var joinConfiguration: JSONValue {
        var over: JSONValue = [
            "apiVersion": Self.apiVersion, "kind": "JoinConfiguration",
            "discovery": ["file": ["kubeConfigPath": .string(Kubeadm.discoveryKubeconfig)]],
            "nodeRegistration": registration(values.joinConfiguration),
        ]
        if node.role == .controlPlane {
            over["controlPlane"] = ["localAPIEndpoint": localEndpoint]
            over["patches", "directory"] = .string(values.joinPatches)
        }
        var document = values.joinConfiguration.overlaid(with: over)
        if node.role == .worker { document["controlPlane"] = nil }
        return document
    }

    private var localEndpoint: JSONValue {
        ["advertiseAddress": .string(node.address), "bindPort": JSONValue(NodeSpecification.apiServerPort)]
    }

    private func registration(_ given: JSONValue) -> JSONValue {
        var json: JSONValue = ["name": .string(node.nodeName), "kubeletExtraArgs": .array(kubeletArguments(given))]
        // An empty list means no taints; without a list, kubeadm taints the control plane.
        let taints = node.isWitness ? (node.taints ?? []) + [Kubeadm.witnessTaint] : node.taints
        json["taints"] = taints.map { .array($0) }
        return json
    }

    private func kubeletArguments(_ given: JSONValue) -> [JSONValue] {
        let labels = node.labels.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value)" }.joined(separator: ",")
        var own = [("node-ip", node.nodeIP), (Self.taintsFlag, registeredTaints(given))]
        // kubeadm leaves this out while the names agree, but a stage may rename the host.
        if !isLegacy { own.insert(("hostname-override", node.nodeName), at: 0) }
        if !labels.isEmpty {
            let layer = Kubeadm.arguments(given["nodeRegistration", "kubeletExtraArgs"])
                .filter { $0.name == "node-labels" && !isLegacy }.flatMap { $0.value.split(separator: ",") }
                .filter { NodeLabels.isAllowed(String($0.prefix { $0 != "=" })) }
            own.append(("node-labels", (layer + [labels[...]]).joined(separator: ",")))
        }
        let kept = (given["nodeRegistration", "kubeletExtraArgs"]?.arrayValue ?? []).filter { argument in
            !own.contains { $0.0 == argument["name"]?.stringValue }
        }
        return kept + own.map { ["name": .string($0.0), "value": .string($0.1)] }
    }

    /// Returns the taints that the node registers with: the usual ones, and one that keeps pods away until the site
    /// knows that the host belongs to the cluster. A host that was replaced as dead may return at any time.
    private func registeredTaints(_ given: JSONValue) -> String {
        let registration = given["nodeRegistration"]
        let argument = registration?["kubeletExtraArgs"]?.arrayValue?.last { $0["name"] == .string(Self.taintsFlag) }
        // kubeadm passes a worker's taints to the kubelet, and sets those of a control-plane node itself.
        let passed = node.role == .worker ? node.taints ?? registration?["taints"]?.arrayValue ?? [] : []
        let taints = passed.isEmpty ? values.kubeletConfiguration["registerWithTaints"]?.arrayValue ?? [] : passed
        let usual = argument?["value"]?.stringValue.map { [$0] } ?? taints.map(Self.text(ofTaint:))
        return (usual + ["\(WellKnown.uninitializedNode):NoSchedule"]).joined(separator: ",")
    }

    static func text(ofTaint taint: JSONValue) -> String {
        let value = taint["value"]?.stringValue ?? ""
        return (taint["key"]?.stringValue ?? "") + (value.isEmpty ? "" : "=\(value)")
            + ":\(taint["effect"]?.stringValue ?? "")"
    }

    private var kubeletConfiguration: JSONValue {
        shutdownDefaults.overlaid(with: Reservations.added(to: values.kubeletConfiguration)).overlaid(with: [
            "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration", "rotateCertificates": true,
        ])
    }

    /// Enables graceful node shutdown, unless the layer's values conflict with it
    /// (https://kubernetes.io/docs/concepts/cluster-administration/node-shutdown/).
    private var shutdownDefaults: JSONValue {
        let given = values.kubeletConfiguration
        let isOverridden =
            given["shutdownGracePeriod"] != nil || given["shutdownGracePeriodByPodPriority"] != nil
            || given["featureGates", "GracefulNodeShutdown"]?.boolValue == false
        return isOverridden ? [:] : ["shutdownGracePeriod": "30s", "shutdownGracePeriodCriticalPods": "10s"]
    }

    private var kubeProxyConfiguration: JSONValue? {
        values.kubeProxyConfiguration?.overlaid(with: [
            "apiVersion": "kubeproxy.config.k8s.io/v1alpha1", "kind": "KubeProxyConfiguration",
        ])
    }
}

extension JSONValue {
    /// A string, a number or a Boolean as the value of a program's argument.
    var argumentText: String? { isNull || arrayValue != nil || objectValue != nil ? nil : stringValue ?? encodedText }

    /// Merges `over` into this tree: objects merge, everything else is replaced.
    func overlaid(with over: JSONValue) -> JSONValue {
        guard case .object(let fields) = over, objectValue != nil else { return over }
        var result = self
        for (key, value) in fields { result[key] = result[key]?.overlaid(with: value) ?? value }
        return result
    }
}
