/// A provider of virtual machines. Its name is the prefix of its kinds, such as `VSphereCluster`.
public enum ProviderType: String, CaseIterable, FieldValue {
    case libvirt = "Libvirt"
    case vsphere = "VSphere"
    case aws = "AWS"
    case gcp = "GCP"
    case webhook = "Webhook"

    /// The keys of the fields that the provider needs, in `spec.infrastructure` and in a `machineTemplate`.
    public var requiredKeys: [String] {
        switch self {
        case .libvirt: ["endpoint", "storage", "cpus", "memoryMiB"]
        case .vsphere: ["endpoint", "folder", "resourcePool", "cpus", "memoryMiB"]
        case .aws: ["region", "instanceType"]
        case .gcp: ["project", "zone", "instanceType"]
        case .webhook: ["endpoint"]
        }
    }

    /// The keys of all fields that the provider uses, apart from those that every provider uses.
    public var usedKeys: [String] {
        switch self {
        case .libvirt: requiredKeys
        case .vsphere: requiredKeys + ["storage"]
        case .aws: requiredKeys + ["endpoint", "securityGroups"]
        case .gcp: requiredKeys + ["endpoint"]
        case .webhook: requiredKeys + ["cpus", "memoryMiB", "instanceType"]
        }
    }

    /// The entries that the Secret with the credentials needs.
    public var credentialKeys: [String] {
        switch self {
        case .libvirt: ["ca.crt", "tls.crt", "tls.key"]
        case .vsphere: ["username", "password"]
        case .aws: ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"]
        case .gcp: ["key.json"]
        case .webhook: ["token"]
        }
    }
}

/// Where the machines of a cluster are created: `EdgeCluster.spec.infrastructure`.
public struct InfrastructureSpec: NestedObject {
    public final class Fields: Sendable {
        public let provider = Field<ProviderType?>("provider", "The provider that creates the machines.", .required)
        public let credentialsFrom = Field<SecretName?>(
            "credentialsFrom",
            "The Secret with the provider's credentials. Only the hub and this cluster's control plane receive it.",
            .required)
        // A libvirt URI with parameters could run any program.
        public let endpoint = Field<String>(
            "endpoint", "The URL of the provider's API. AWS and GCP have a default.",
            .url,
            .pattern(
                #"^(https|qemu\+tls)://[0-9A-Za-z][-.0-9A-Za-z]*(:[0-9]{1,5})?(/[-._0-9A-Za-z]+)*$"#,
                "a URL without a query or a final slash, such as https://vcenter.example.com or "
                    + "qemu+tls://kvm.example.com/system"), .length(1...1024), .immutable)
        public let storage = Field<String>(
            "storage", "The storage pool of libvirt, or the path of a vSphere datastore.", .length(1...1024), .immutable
        )
        public let folder = Field<String>(
            "folder", "The path of the vSphere folder, such as /dc/vm/corbel.", .length(1...1024), .immutable)
        public let resourcePool = Field<String>(
            "resourcePool", "The path of the vSphere resource pool, such as /dc/host/cluster/Resources.",
            .length(1...1024))
        public let region = Field<String>("region", "The AWS region, such as eu-west-1.", .dnsLabel, .immutable)
        public let securityGroups = Field<[String]>(
            "securityGroups", "The IDs of the AWS security groups of new machines. If unset, the VPC's default.",
            .each(.dnsLabel), .count(1...16))
        public let project = Field<String>("project", "The ID of the GCP project.", .dnsLabel, .immutable)
        public let zone = Field<String>("zone", "The GCP zone, such as europe-west1-b.", .dnsLabel, .immutable)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// Returns the settings that the provider lacks or does not use.
    public func problems(at field: String) -> [FieldError] {
        let keys = ["endpoint", "storage", "folder", "resourcePool", "region", "securityGroups", "project", "zone"]
        let errors = problems(with: keys, in: json, at: field)
        let scheme = self.provider == .libvirt ? "qemu+tls://" : "https://"
        if self.endpoint.isEmpty || self.endpoint.hasPrefix(scheme) { return errors }
        return errors + [.invalid("\(field).endpoint", .string(self.endpoint), "must start with \(scheme)")]
    }

    /// Returns the fields of a template that the provider lacks or does not use.
    public func problems(of template: InstanceTemplate, at field: String) -> [FieldError] {
        problems(with: ["cpus", "memoryMiB", "instanceType"], in: template.json, at: field)
    }

    private func problems(with keys: [String], in object: JSONValue, at field: String) -> [FieldError] {
        guard let provider = self.provider else { return [] }
        let missing = keys.filter { object[$0] == nil && provider.requiredKeys.contains($0) }
        let unused = keys.filter { object[$0] != nil && !provider.usedKeys.contains($0) }
        return missing.map { FieldError.required("\(field).\($0)", "the provider \(provider.rawValue) needs it") }
            + unused.map { FieldError.forbidden("\(field).\($0)", "\(provider.rawValue) does not use it: remove it") }
    }
}
