import ControlLoop
import CorbelAPI

// How the kind of an object affects the way that its layer is applied and removed.
extension LayerPlan {
    /// The kinds whose objects are compared with their manifests, and pruned. Objects of other kinds are applied when
    /// their manifest changes, and deleted with their whole layer. If a layer drops only the object, it stays: by
    /// then, a server may serve the same object under another group.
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

    /// The kinds whose deletion deletes other objects too. They are deleted only with their whole layer, which the
    /// plan of an update warns about.
    static let kindsThatHoldOthers: Set<GroupKind> = [Namespace.groupKind, CustomResourceDefinition.groupKind]

    /// Whether the cluster itself needs the object, so that no layer may delete it: a Namespace or a definition with
    /// the cluster's own objects, whose deletion would reset every host, or a Namespace that every cluster has.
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
        /// Webhooks and APIServices, which decide on the writes of others or answer for the API server.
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
    private static let ownGroups: Set<String> = [
        APIGroup.core, APIGroup.apps, APIGroup.policy, APIGroup.accessControl, APIGroup.extensions,
        APIGroup.coordination, APIGroup.certificates, APIGroup.events, admission, registration, batch, "autoscaling",
        "discovery.k8s.io", "flowcontrol.apiserver.k8s.io", "networking.k8s.io", "node.k8s.io", "resource.k8s.io",
        "scheduling.k8s.io", "storage.k8s.io",
    ]

    static func place(of kind: GroupKind) -> Place {
        if gates.contains(kind) { return .gate }
        return places[kind] ?? (ownGroups.contains(kind.group) ? .other : .customResource)
    }
}
