import CorbelAPI

// How the kind of an object affects the way that its layer is applied and removed.
extension LayerPlan {
    /// Whether objects of a kind have a namespace; `nil` if only the API server knows.
    static func isNamespaced(_ kind: GroupKind) -> Bool? {
        switch place(of: kind) {
        case .workload, .account, .configuration: true
        case .namespace, .definition, .gate: false
        case .access, .other, .customResource: ResourceRegistry.site[kind]?.isNamespaced
        }
    }

    /// Whether the status of a kind's objects tells if they are ready, or if a hook has finished.
    static func readsStatus(of kind: GroupKind) -> Bool {
        [Place.namespace, .definition, .workload].contains(places[kind] ?? .other)
    }

    /// The order in which the objects of a layer are applied, as in Helm and Kustomize: dependencies first, and
    /// objects that may reject others last.
    enum Place: Int, Comparable {
        case namespace, definition, account, access, configuration
        /// Services, and all other built-in kinds.
        case other
        case workload
        /// Objects that an operator acts on.
        case customResource
        /// Webhooks and APIServices, which intercept requests for other objects.
        case gate

        static func < (left: Place, right: Place) -> Bool { left.rawValue < right.rawValue }
    }

    static let job = GroupKind(batch, "Job")
    static let statefulSet = GroupKind(APIGroup.apps, "StatefulSet")
    private static let serviceAccount = GroupKind(APIGroup.core, "ServiceAccount")
    private static let gates: [GroupKind] = [GroupKind(registration, "APIService")] + webhooks
    static let webhooks = [
        GroupKind(admission, "MutatingWebhookConfiguration"), GroupKind(admission, "ValidatingWebhookConfiguration"),
    ]

    private static let admission = "admissionregistration.k8s.io"
    private static let registration = "apiregistration.k8s.io"
    private static let batch = "batch"

    private static let places: [GroupKind: Place] = [
        Namespace.groupKind: .namespace, CustomResourceDefinition.groupKind: .definition, serviceAccount: .account,
        Role.groupKind: .access, ClusterRole.groupKind: .access, RoleBinding.groupKind: .access,
        ClusterRoleBinding.groupKind: .access, ConfigMap.groupKind: .configuration, Secret.groupKind: .configuration,
        Deployment.groupKind: .workload, DaemonSet.groupKind: .workload, statefulSet: .workload,
        Pod.groupKind: .workload, job: .workload, GroupKind(batch, "CronJob"): .workload,
    ]

    /// The API groups of built-in kinds. Other groups below k8s.io contain custom resources.
    private static let builtInGroups: Set<String> = [
        APIGroup.core, APIGroup.apps, APIGroup.policy, APIGroup.accessControl, APIGroup.extensions,
        APIGroup.coordination, APIGroup.certificates, APIGroup.events, admission, registration, batch, "autoscaling",
        "discovery.k8s.io", "flowcontrol.apiserver.k8s.io", "networking.k8s.io", "node.k8s.io", "resource.k8s.io",
        "scheduling.k8s.io", "storage.k8s.io",
    ]

    static func place(of kind: GroupKind) -> Place {
        if gates.contains(kind) { return .gate }
        return places[kind] ?? (builtInGroups.contains(kind.group) ? .other : .customResource)
    }
}
