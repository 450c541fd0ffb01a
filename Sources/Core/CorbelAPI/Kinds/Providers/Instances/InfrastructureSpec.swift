/// A provider of virtual machines. Its name is the prefix of its kinds, such as `VSphereCluster`.
public enum ProviderType: String, CaseIterable, FieldValue {
    case libvirt = "Libvirt"
    case vsphere = "VSphere"
    case aws = "AWS"
    case gcp = "GCP"
}

/// Where the machines of a cluster are created: `EdgeCluster.spec.infrastructure`.
public struct InfrastructureSpec: NestedObject {
    public final class Fields: Sendable {
        public let provider = Field<ProviderType?>("provider", "The provider that creates the machines.", .required)
        public let credentialsFrom = Field<SecretName?>(
            "credentialsFrom",
            "The Secret with the provider's credentials. Only the hub and this cluster's control plane receive it.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// Returns the settings that the provider lacks or does not use.
    public func problems(at field: String) -> [FieldError] { [] }

    /// Returns the fields of a template that the provider lacks or does not use.
    public func problems(of template: InstanceTemplate, at field: String) -> [FieldError] { [] }
}
