import APIMachinery
public import CorbelAPI

// What a site reports of each object. Outlines are built from single fields, so nothing else can get into them.
extension SiteWorkloads {
    /// The most pods in a report.
    public static let podLimit = 1000
    /// The most bytes of a report's objects, which have to fit into one request to the hub.
    private static let byteLimit = 2 << 20

    /// Creates a report without objects.
    ///
    /// - Parameter reason: The end of the sentence "The workloads of the site are not known:".
    public init(omittedBecause reason: String) { self.init { $0.omission = reason } }

    /// Creates the report of a site's objects.
    ///
    /// - Parameter volumes: The PersistentVolumes, which may bind pods to their nodes.
    public init(nodes: [Node], pods: [Pod], budgets: [PodDisruptionBudget], volumes: [Unstructured] = []) {
        let hosts = Dictionary(volumes.compactMap { Self.placement(ofLocal: $0, among: nodes) }) { $1 }
        let local = Set(hosts.keys)
        let running = pods.filter { $0.nodeName != nil && !$0.isFinished && !$0.isDeleting }
        let podOutlines = running.map { Self.outline(of: $0, localClaims: local) }
        let objects = nodes.map { Self.outline(of: $0) } + podOutlines + budgets.map { Self.outline(of: $0) }
        if pods.count > Self.podLimit {
            self.init(omittedBecause: "it has more than \(Self.podLimit) pods")
        } else if JSONValue.array(objects).encoded.count > Self.byteLimit {
            self.init(omittedBecause: "its report is larger than \(Self.byteLimit >> 20) MiB")
        } else {
            self.init { $0.objects = objects }
        }
        self.localVolumes = hosts
    }

    /// Reads what a host has sent, which is not trusted to keep to the limits.
    public init(received json: JSONValue) {
        self.init(json: json)
        if self.objects.count > 3 * Self.podLimit { self = Self(omittedBecause: "it has too many objects") }
        self.omission = self.omission.map(DryRunVerdict.excerpt)
    }

    public var nodes: [Node] { list(Node.self) }
    /// The pods that have a node. The controller of a Deployment's pod is that Deployment.
    public var pods: [Pod] { list(Pod.self) }
    public var budgets: [PodDisruptionBudget] { list(PodDisruptionBudget.self) }

    private func list<Kind: TypedResource>(_: Kind.Type) -> [Kind] {
        self.objects.map { Kind(json: $0) }.filter { $0.hasKind(Kind.groupKind) }
    }

    /// Returns the claim of a volume that only one node can use, as `namespace/name`, and that node.
    private static func placement(ofLocal volume: Unstructured, among nodes: [Node]) -> (String, String)? {
        guard let affinity = volume.spec["nodeAffinity", "required"], let claim = volume.spec["claimRef"] else {
            return nil
        }
        var user = Pod(name: volume.name)
        user.spec = ["affinity": ["nodeAffinity": ["requiredDuringSchedulingIgnoredDuringExecution": affinity]]]
        let selected = nodes.filter(PodPlacement(of: user).selects)
        guard selected.count == 1 else { return nil }
        return ("\(claim["namespace"]?.stringValue ?? "")/\(claim["name"]?.stringValue ?? "")", selected[0].name)
    }

    /// Returns a node as it is when it is healthy, since other findings report those that are not.
    private static func outline(of node: Node) -> JSONValue {
        var outline = Node(name: node.name)
        outline.labels = node.labels
        outline.isUnschedulable = node.isUnschedulable
        let lasting = node.taints.filter {
            !$0.key.hasPrefix("node.kubernetes.io/") && $0.key != WellKnown.uninitializedNode
        }
        outline.taints = lasting
        outline.allocatable = node.allocatable
        outline.set(Condition(.ready, .isTrue, reason: "KubeletReady"), now: Timestamp(seconds: 0))
        return outline.json
    }

    private static func outline(of pod: Pod, localClaims: Set<String>) -> JSONValue {
        var outline = Pod(namespace: pod.namespace, name: pod.name)
        outline.labels = pod.labels
        outline.spec = pod.schedulingSpec
        outline.nodeName = pod.nodeName
        // A DaemonSet replaces the affinity of each pod with the name of its node.
        if pod.isFromDaemonSet { outline.json["spec", "affinity"] = nil }
        if var owner = pod.controllerReference {
            if owner.kind == "ReplicaSet" {
                let suffix = "-\(pod.label("pod-template-hash") ?? "")"
                if owner.name.hasSuffix(suffix) { owner.name.removeLast(suffix.count) }
                owner.kind = Deployment.groupKind.kind
            }
            owner.uid = owner.name
            outline.ownerReferences = [owner]
        }
        if pod.isMirror { outline.annotations = ["kubernetes.io/config.mirror": ""] }
        if pod.volumeClaims.contains(where: localClaims.contains) { outline.json["hasLocalVolume"] = true }
        outline.json["startSeconds"] = startSeconds(of: pod).map { JSONValue($0) }
        outline.json["status", "phase"] = .string(pod.phase)
        outline.set(Condition(.ready, .init(pod.isReady), reason: "Reported"), now: Timestamp(seconds: 0))
        return outline.json
    }

    /// Returns how long a pod took to become ready, from its scheduling, or from its new sandbox after a reboot.
    ///
    /// The time has coarse steps, so that similar sites report the same. It is `nil` if it is so long that the pod has
    /// probably lost its readiness in between.
    private static func startSeconds(of pod: Pod) -> Int? {
        func time(of type: JSONValue) -> Timestamp? {
            let condition = pod.json["status", "conditions"]?.arrayValue?.first { $0["type"] == type }
            return condition?["lastTransitionTime"]?.stringValue.flatMap(Timestamp.init(rfc3339:))
        }
        let containers = pod.json["status", "containerStatuses"]?.arrayValue ?? []
        let hasRestarted = containers.contains { $0["restartCount"]?.intValue ?? 0 > 0 }
        guard pod.isReady, let ready = time(of: "Ready"),
            let start = time(of: hasRestarted ? "PodReadyToStartContainers" : "PodScheduled"), start <= ready
        else { return nil }
        return [1, 2, 3, 4, 6, 8, 11, 15, 20, 27, 36, 48, 64, 85, 120, 160, 220, 300].first {
            .seconds($0) >= ready - start
        }
    }

    private static func outline(of budget: PodDisruptionBudget) -> JSONValue {
        var outline = PodDisruptionBudget(namespace: budget.namespace, name: budget.name)
        outline.spec = budget.spec
        outline.ownerReferences = budget.ownerReferences
        for field in ["desiredHealthy", "currentHealthy", "expectedPods"] {
            outline.json["status", field] = budget.json["status", field]
        }
        return outline.json
    }
}

extension Pod {
    /// The key of the pod's controller, or its own if it has none.
    public var workloadKey: ObjectKey {
        controllerReference.map { ObjectKey($0.groupKind, namespace: namespace, name: $0.name) } ?? key
    }

    /// Whether the pod of a ``SiteWorkloads`` has a volume that no other node can use.
    public var hasLocalVolume: Bool { json["hasLocalVolume"]?.boolValue ?? false }

    /// How long the pod of a ``SiteWorkloads`` took to become ready, if that is known.
    public var startTime: Duration? { json["startSeconds"]?.intValue.map { .seconds(min(max($0, 1), 300)) } }

    /// Whether the pod's controller is not one of Kubernetes', so that nobody knows how it reacts to a drain.
    var isFromOperator: Bool {
        guard let group = controllerReference?.groupKind.group else { return false }
        return ![APIGroup.core, APIGroup.apps, "batch"].contains(group)
    }
}
