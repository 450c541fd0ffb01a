import ClusterControllers
public import CorbelAPI

/// Where a site keeps Corbel's objects (docs/decisions/reserved-namespace.md).
public enum ReservedNamespace {
    public static let name = ObjectName.reservedNamespace
    /// The ConfigMap that tells every host whether the site uses the namespace.
    public static let marker = ConfigMap.key(namespace: name, name: "corbel.layout")
    /// The Lease of the site's leader.
    public static let lease = Lease.key(namespace: "kube-system", name: "corbel-controllers")
    /// The API groups of Corbel and of Cluster API.
    public static let groups: Set = [
        APIGroup.corbel, APIGroup.cluster, APIGroup.controlPlane, APIGroup.bootstrap, APIGroup.infrastructure,
        APIGroup.providers,
    ]
    /// The entries of a bootstrap Secret that have keys of the cluster.
    static let credentialEntries = ["join", "rotation"]
    private static let kindsWithProject = [EdgeCluster.groupKind, Cluster.groupKind, ClusterUpdate.groupKind]

    /// The namespace, and everybody's permission to read its ``marker``.
    public static var foundation: [Unstructured] {
        var role = Role(namespace: name, name: marker.name)
        role.rules = [PolicyRule(["get"], of: [ConfigMap.definition.plural], in: [APIGroup.core], named: [marker.name])]
        var binding = RoleBinding(namespace: name, name: role.name)
        binding.role = RoleReference(kind: Role.definition.kind, name: role.name)
        binding.subjects = [RoleSubject(.group, "system:authenticated")]
        return [Unstructured(Namespace(name: name)), Unstructured(role), Unstructured(binding)]
    }

    /// An admission policy and its binding. Deleting the namespace would delete the Cluster, and so reset all hosts.
    /// An agent of 0.1.0, which is known by its field manager, would lead with Secrets that it cannot read.
    /// A snapshot that a user requests elsewhere would never be taken.
    public static var policy: [Unstructured] {
        let rules: JSONValue = [
            [
                "apiGroups": [""], "apiVersions": ["*"], "operations": ["DELETE"], "resources": ["namespaces"],
                "resourceNames": [.string(name)],
            ],
            [
                "apiGroups": [.string(lease.kind.group)], "apiVersions": ["*"], "operations": ["CREATE", "UPDATE"],
                "resources": ["leases"], "resourceNames": [.string(lease.name)],
            ],
            [
                "apiGroups": [.string(APIGroup.corbel)], "apiVersions": ["*"], "operations": ["CREATE"],
                "resources": [.string(EtcdSnapshot.definition.plural)],
            ],
        ]
        let validations: JSONValue = [
            [
                "expression": #"request.operation != "DELETE""#, "reason": "Forbidden",
                "message": "this namespace has the cluster's own objects; only the hub deletes a cluster and its data",
            ],
            [
                "expression": #"request.?options.?fieldManager.orValue("") != "leader-election""#,
                "reason": "Forbidden", "message": "an agent of Corbel 0.1.0 cannot lead this site; update the agent",
            ],
            [
                "expression": .string(#"request.kind.kind != "EtcdSnapshot" || request.namespace == "\#(name)""#),
                "message": .string("metadata.namespace: the site takes only the snapshots in \(name)"),
            ],
        ]
        return Unstructured.admissionPolicy(
            marker.name,
            spec: ["failurePolicy": "Ignore", "matchConstraints": ["resourceRules": rules], "validations": validations])
    }

    /// Returns an object of a project as the site stores it.
    public static func stored(_ object: Unstructured) -> Unstructured {
        var stored = object
        stored.namespace = name
        if kindsWithProject.contains(object.groupKind) { stored.annotations[Annotation.project] = object.namespace }
        if object.hasKind(Event.groupKind) { stored.json["involvedObject", "namespace"] = .string(name) }
        return stored
    }

    /// Returns a stored object as the hub knows it.
    public static func object(_ stored: Unstructured, inProject project: String) -> Unstructured {
        var object = stored
        object.namespace = project
        guard kindsWithProject.contains(object.groupKind) else { return object }
        object.annotations[Annotation.project] = nil
        if object.annotations.isEmpty { object.json["metadata", "annotations"] = nil }
        return object
    }
}
