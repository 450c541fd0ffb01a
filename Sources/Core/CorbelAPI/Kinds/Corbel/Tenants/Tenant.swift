/// An organization with its own projects, users and hosts, which sees nothing of other tenants. See ``TenantName``.
public struct Tenant: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "The name and the limits of the tenant.")
        public let displayName = Field<String?>(
            "spec.displayName", "The name that the console shows. If unset, the name of the object.", .length(1...100))
        public let requiresSecondFactor = Field<Bool>(
            "spec.requireSecondFactor",
            "Whether local users need a second factor to sign in. Those without one add it at their next sign-in.",
            .omitEmpty)
        private let limits = FieldSchema(
            "spec.limits", "How much the tenant may have. Lowering a limit deletes nothing. An unset one is unlimited.")
        public let projectLimit = Field<Int?>("spec.limits.projects", "The maximum number of projects.", .counter)
        public let clusterLimit = Field<Int?>("spec.limits.clusters", "The maximum number of clusters.", .counter)
        public let hostLimit = Field<Int?>(
            "spec.limits.hosts", "The maximum number of hosts, including those that wait for approval.", .counter)
        public let userLimit = Field<Int?>("spec.limits.users", "The maximum number of User objects.", .counter)
        public let objectLimit = Field<Int?>(
            "spec.limits.objects", "The number of objects, except Events, from which users can create no more.")
        public let storageLimit = Field<Int?>(
            "spec.limits.storageGiB", "The maximum size of all content and snapshots in the registry, in GiB.")
        public let uploadLimit = Field<Int?>(
            "spec.limits.uploads", "The maximum number of uploads that a hub receives at once. If unset, 32.")

        private let status = FieldSchema("status", "What the tenant has.")
        private let conditions = FieldSchema.conditions
        private let usage = FieldSchema("status.usage", "What counts towards the limits. It may be some seconds old.")
        public let projectCount = Field<Int>("status.usage.projects", "The number of projects.")
        public let clusterCount = Field<Int>("status.usage.clusters", "The number of clusters.")
        public let hostCount = Field<Int>("status.usage.hosts", "The number of hosts.")
        public let userCount = Field<Int>("status.usage.users", "The number of User objects.")
        public let objectCount = Field<Int>("status.usage.objects", "The number of objects, within five minutes.")
        public let storageSize = Field<Int>(
            "status.usage.storageGiB", "The size in the registry in GiB, rounded up, within five minutes.")
        public let uploadCount = Field<Int>("status.usage.uploads", "The number of uploads at the leading hub.")
    }

    /// Something of which a tenant can have a limited number.
    public enum Limit: String, Sendable, CaseIterable {
        case projects, clusters, hosts, users, objects, storageGiB, uploads

        /// The kind whose objects are counted; `nil` if the limit is not about one kind.
        public var definition: ResourceDefinition? {
            switch self {
            case .projects: Namespace.definition
            case .clusters: EdgeCluster.definition
            case .hosts: EdgeHost.definition
            case .users: User.definition
            case .objects, .storageGiB, .uploads: nil
            }
        }

        /// The field of the spec that has the limit.
        public var field: Field<Int?> {
            switch self {
            case .projects: Tenant.fields.projectLimit
            case .clusters: Tenant.fields.clusterLimit
            case .hosts: Tenant.fields.hostLimit
            case .users: Tenant.fields.userLimit
            case .objects: Tenant.fields.objectLimit
            case .storageGiB: Tenant.fields.storageLimit
            case .uploads: Tenant.fields.uploadLimit
            }
        }

        fileprivate var usageField: Field<Int> {
            switch self {
            case .projects: Tenant.fields.projectCount
            case .clusters: Tenant.fields.clusterCount
            case .hosts: Tenant.fields.hostCount
            case .users: Tenant.fields.userCount
            case .objects: Tenant.fields.objectCount
            case .storageGiB: Tenant.fields.storageSize
            case .uploads: Tenant.fields.uploadCount
            }
        }
    }

    /// Half of the uploads that a hub receives at once, so that one tenant never occupies all of them.
    public static let defaultUploadLimit = 32

    /// The short name of the project with which a tenant starts.
    public static let firstProject = "default"

    /// The kinds that exist only in system namespaces.
    public static let accountKinds = [
        User.definition, Team.definition, APIKey.definition, Session.definition, IdentityProvider.definition,
    ]

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "Tenant", plural: "tenants", scope: .cluster,
        schema: schema("An organization with its own projects, users and hosts, which sees nothing of other tenants."),
        columns: [
            .init("Projects", field: fields.projectCount, otherwise: 0),
            .init("Clusters", field: fields.clusterCount, otherwise: 0),
            .init("Hosts", field: fields.hostCount, otherwise: 0),
            .init("Users", field: fields.userCount, otherwise: 0),
            .age,
        ])

    public var tenantName: TenantName { TenantName(name) }

    /// The maximum number; `nil` if there is none.
    public subscript(limit limit: Limit) -> Int? {
        get { limit.field.value(in: json) }
        set { limit.field.set(newValue, in: &json) }
    }

    /// The current number, according to the status.
    public subscript(usage limit: Limit) -> Int {
        get { limit.usageField.value(in: json) }
        set { limit.usageField.set(newValue, in: &json) }
    }
}

extension GroupResource {
    /// A tenant's records in the audit log. Only roles know this resource, in the tenant's system namespace.
    public static let auditRecords = GroupResource(APIGroup.corbel, "auditrecords")
}
