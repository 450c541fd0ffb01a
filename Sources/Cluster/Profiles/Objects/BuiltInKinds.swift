import CorbelAPI

/// The kinds that Kubernetes serves by default, from version 1.26 on
/// (https://kubernetes.io/docs/reference/kubernetes-api/).
enum BuiltInKinds {
    private struct Row {
        var apiVersion: String
        var namespaced = ""
        var clusterScoped = ""
        /// The first minor version of Kubernetes that serves the kinds.
        var since = 0
        /// The last one.
        var until = Int.max
    }

    private static let rows = [
        Row(
            apiVersion: "v1",
            namespaced: "ConfigMap Endpoints Event LimitRange PersistentVolumeClaim Pod PodTemplate "
                + "ReplicationController ResourceQuota Secret Service ServiceAccount",
            clusterScoped: "Namespace Node PersistentVolume"),
        Row(
            apiVersion: "admissionregistration.k8s.io/v1",
            clusterScoped: "MutatingWebhookConfiguration ValidatingWebhookConfiguration"),
        Row(
            apiVersion: "admissionregistration.k8s.io/v1",
            clusterScoped: "ValidatingAdmissionPolicy ValidatingAdmissionPolicyBinding", since: 30),
        Row(
            apiVersion: "admissionregistration.k8s.io/v1",
            clusterScoped: "MutatingAdmissionPolicy MutatingAdmissionPolicyBinding", since: 36),
        Row(apiVersion: "apiextensions.k8s.io/v1", clusterScoped: "CustomResourceDefinition"),
        Row(apiVersion: "apiregistration.k8s.io/v1", clusterScoped: "APIService"),
        Row(apiVersion: "apps/v1", namespaced: "ControllerRevision DaemonSet Deployment ReplicaSet StatefulSet"),
        Row(apiVersion: "authentication.k8s.io/v1", clusterScoped: "TokenReview"),
        Row(apiVersion: "authorization.k8s.io/v1", clusterScoped: "SelfSubjectAccessReview SubjectAccessReview"),
        Row(apiVersion: "autoscaling/v1", namespaced: "HorizontalPodAutoscaler"),
        Row(apiVersion: "autoscaling/v2", namespaced: "HorizontalPodAutoscaler"),
        Row(apiVersion: "batch/v1", namespaced: "CronJob Job"),
        Row(apiVersion: "certificates.k8s.io/v1", clusterScoped: "CertificateSigningRequest"),
        Row(apiVersion: "coordination.k8s.io/v1", namespaced: "Lease"),
        Row(apiVersion: "discovery.k8s.io/v1", namespaced: "EndpointSlice"),
        Row(apiVersion: "events.k8s.io/v1", namespaced: "Event"),
        Row(
            apiVersion: "flowcontrol.apiserver.k8s.io/v1", clusterScoped: "FlowSchema PriorityLevelConfiguration",
            since: 29),
        Row(
            apiVersion: "flowcontrol.apiserver.k8s.io/v1beta3", clusterScoped: "FlowSchema PriorityLevelConfiguration",
            until: 31),
        Row(apiVersion: "networking.k8s.io/v1", namespaced: "Ingress NetworkPolicy", clusterScoped: "IngressClass"),
        Row(apiVersion: "networking.k8s.io/v1", clusterScoped: "IPAddress ServiceCIDR", since: 33),
        Row(apiVersion: "node.k8s.io/v1", clusterScoped: "RuntimeClass"),
        Row(apiVersion: "policy/v1", namespaced: "PodDisruptionBudget"),
        Row(
            apiVersion: "rbac.authorization.k8s.io/v1", namespaced: "Role RoleBinding",
            clusterScoped: "ClusterRole ClusterRoleBinding"),
        Row(
            apiVersion: "resource.k8s.io/v1", namespaced: "ResourceClaim ResourceClaimTemplate",
            clusterScoped: "DeviceClass ResourceSlice", since: 34),
        Row(apiVersion: "scheduling.k8s.io/v1", clusterScoped: "PriorityClass"),
        Row(
            apiVersion: "storage.k8s.io/v1", namespaced: "CSIStorageCapacity",
            clusterScoped: "CSIDriver CSINode StorageClass VolumeAttachment"),
        Row(apiVersion: "storage.k8s.io/v1", clusterScoped: "VolumeAttributesClass", since: 34),
    ]

    static let clusterScoped = Set(
        rows.flatMap { row in
            row.clusterScoped.split(separator: " ").map {
                GroupKind(GroupVersion.group(ofAPIVersion: row.apiVersion), String($0))
            }
        })

    /// Returns what a version of Kubernetes serves, as `group/version` and as `group/version/Kind`.
    static func apiVersions(ofKubernetes version: String) -> [String] {
        let minor = SemanticVersion(version)?.minor ?? 0
        return rows.filter { ($0.since...$0.until).contains(minor) }.flatMap { row -> [String] in
            let kinds = "\(row.namespaced) \(row.clusterScoped)".split(separator: " ")
            return [row.apiVersion] + kinds.map { "\(row.apiVersion)/\($0)" }
        }
    }
}
