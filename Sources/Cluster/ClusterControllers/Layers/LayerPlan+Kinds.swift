import ControlLoop
import CorbelAPI

// How the kind of an object affects the way that its layer is applied and removed.
extension LayerPlan {
    /// The kinds that are watched, so that their objects are checked for drift and pruned. Objects of other kinds are
    /// applied when their manifest changes, and deleted only with their whole layer: when a manifest disappears, the
    /// same object may have moved to another API group.
    static let observedKinds: [GroupKind] =
        clusterKinds + [
            ConfigMap.groupKind, Secret.groupKind, Deployment.groupKind, DaemonSet.groupKind, statefulSet,
            PodDisruptionBudget.groupKind, GroupKind(APIGroup.core, "Service"), serviceAccount, Role.groupKind,
            RoleBinding.groupKind,
        ]

    /// The cluster-scoped kinds among them.
    static let clusterKinds: [GroupKind] =
        gates + [
            Namespace.groupKind, CustomResourceDefinition.groupKind, ClusterRole.groupKind,
            ClusterRoleBinding.groupKind,
        ]

    /// The kinds whose deletion cascades. Their objects are deleted only with their whole layer, and the update's plan
    /// warns about that.
    static let kindsThatHoldOthers: Set<GroupKind> = [Namespace.groupKind, CustomResourceDefinition.groupKind]

    /// Whether no layer may delete `object`: a standard Namespace, or the Namespace or a CustomResourceDefinition of
    /// Corbel's own objects, whose deletion would reset every host.
    static func isEssential(_ object: Unstructured, in snapshot: Snapshot) -> Bool {
        switch object.groupKind {
        case Namespace.groupKind:
            Namespace.standardNames.contains(object.name)
                || !snapshot.list(Cluster.groupKind, namespace: object.name).isEmpty
        case CustomResourceDefinition.groupKind:
            ResourceRegistry.site.definitions.contains { $0.groupResource.description == object.name }
        default: false
        }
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
