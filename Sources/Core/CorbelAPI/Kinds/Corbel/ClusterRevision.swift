/// The complete desired state of a cluster, resolved: the contract between the hub, the site and the hosts.
///
/// A revision is written once. Its `spec.digest` identifies its content (all of `spec` except epoch, sequence, digest
/// and signature), so two revisions with the same digest describe the same cluster. Revisions are ordered by (epoch,
/// sequence). A revision never contains the value of a sensitive variable: the text has
/// `{{ .corbel.secret.<variable> }}` in its place, and `spec.variables` names the Secret of the cluster that has the
/// value.
public struct ClusterRevision: TypedResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "ClusterRevision", plural: "clusterrevisions",
        shortNames: ["crev"], categories: ["corbel"],
        schema: .object(
            "The fully resolved desired state of a cluster. The hub writes it once.", required: ["spec"],
            ["spec": specSchema, "status": statusSchema]),
        columns: [
            .init("Cluster", .field(["spec", "clusterName"]), "The name of the EdgeCluster."),
            .init("Epoch", "integer", .field(["spec", "epoch"]), "The epoch of the intent authority."),
            .init(
                "Sequence", "integer", .field(["spec", "sequence"]),
                "The sequence number of the revision within the epoch."),
            .init(
                "Distribution", .field(["spec", "distribution"]),
                "The Kubernetes distribution: kubeadm, k3s, rke2 or canonical."),
            .init("Kubernetes", .field(["spec", "kubernetesVersion"]), "The Kubernetes version."),
            .init("OS", .field(["spec", "os", "version"]), "The version of the operating-system pack."),
            .init("Layers", "integer", .count(["spec", "layers"]), "The number of layers."),
            .age,
            .init("Image", .field(["spec", "os", "image"]), "The operating-system image.", wide: true),
            .init("Digest", .field(["spec", "digest"]), "The digest of the content.", wide: true),
        ], selectableFields: [["spec", "clusterName"]])

    public var clusterName: String {
        get { json["spec", "clusterName"]?.stringValue ?? "" }
        set { json["spec", "clusterName"] = .string(newValue) }
    }

    /// The epoch of the intent authority that created the revision.
    public var epoch: Int {
        get { json["spec", "epoch"]?.intValue ?? 0 }
        set { json["spec", "epoch"] = JSONValue(newValue) }
    }

    /// The revision's position in its epoch, starting at 1.
    public var sequence: Int {
        get { json["spec", "sequence"]?.intValue ?? 0 }
        set { json["spec", "sequence"] = JSONValue(newValue) }
    }

    /// The digest of the content: `sha256:` and 64 hexadecimal digits.
    public var digest: String {
        get { json["spec", "digest"]?.stringValue ?? "" }
        set { json["spec", "digest"] = .string(newValue) }
    }

    /// The hub's signature of the spec, in base64. Restored hubs check it, and agents that do not know
    /// ``objectSignature``.
    public var signature: String? {
        get { json["spec", "signature"]?.stringValue }
        set { json["spec", "signature"] = newValue.map { .string($0) } }
    }

    /// The hub's signature of the spec with the namespace and the name, in base64. It is an annotation because the
    /// spec is immutable, and a hub with a new key signs its revisions again.
    public var objectSignature: String? {
        get { annotation("corbel.dev/signature") }
        set { annotations["corbel.dev/signature"] = newValue }
    }

    public var distribution: Distribution {
        json["spec", "distribution"]?.stringValue.flatMap(Distribution.init) ?? .kubeadm
    }

    /// The Kubernetes version, without a leading `v`.
    public var kubernetesVersion: String { json["spec", "kubernetesVersion"]?.stringValue ?? "" }

    /// The version of the operating-system pack.
    public var osVersion: String { json["spec", "os", "version"]?.stringValue ?? "" }
    /// The image of the operating system: the resolved `options.system.uri` of its layer, a reference that an agent
    /// can download.
    public var osImage: String { json["spec", "os", "image"]?.stringValue ?? "" }
    /// The effective values of the operating-system layer.
    public var osValues: JSONValue { layer(.os)?.values ?? [:] }
    /// The effective values of the Kubernetes layer.
    public var kubernetesValues: JSONValue { layer(.k8s)?.values ?? [:] }

    /// All direct and indirect inputs of `options.system.uri`: `pack.<pack>.<path>`, `var.<name>`, `system.<name>`.
    public var imageInputs: [String] { json["spec", "os", "imageInputs"]?.stringList ?? [] }

    public var profiles: [RevisionProfile] {
        (json["spec", "profiles"]?.arrayValue ?? []).map(RevisionProfile.init(json:))
    }

    /// The layers, in the order of installation.
    public var layers: [RevisionLayer] { (json["spec", "layers"]?.arrayValue ?? []).map(RevisionLayer.init(json:)) }

    public func layer(_ type: LayerType) -> RevisionLayer? { layers.first { $0.type == type } }

    public var variables: [RevisionVariable] {
        (json["spec", "variables"]?.arrayValue ?? []).map(RevisionVariable.init(json:))
    }
}

/// The Kubernetes distribution on the hosts.
public enum Distribution: String, Sendable, Hashable, CaseIterable {
    /// Palette eXtended Kubernetes Edge (PXK-E).
    case kubeadm
    case k3s
    case rke2
    case canonical
}

/// A profile that a revision was built from.
public struct RevisionProfile: Sendable, Hashable {
    public var name: String
    public var version: String
    public var type: ClusterProfile.ProfileType

    public init(name: String, version: String, type: ClusterProfile.ProfileType) {
        self.name = name
        self.version = version
        self.type = type
    }

    init(json: JSONValue) {
        name = json["name"]?.stringValue ?? ""
        version = json["version"]?.stringValue ?? ""
        type = json["type"]?.stringValue.flatMap(ClusterProfile.ProfileType.init) ?? .addOn
    }

    public var json: JSONValue {
        ["name": .string(name), "version": .string(version), "type": .string(type.rawValue)]
    }
}

/// A fully resolved layer.
public struct RevisionLayer: Sendable, Hashable {
    public var profile: String
    public var name: String
    public var type: LayerType
    /// `nil` for a layer that has only manifests.
    public var pack: String?
    public var packVersion: String?
    public var installPriority: Int
    /// The profile's YAML, as written.
    public var valuesText: String
    /// The pack's values overlaid with the profile's, with macros resolved.
    public var values: JSONValue
    /// The objects to apply, in order.
    public var manifests: [Unstructured]
    public var readyToProceed: [ReadinessProbe]

    public init(profile: String, name: String, type: LayerType) {
        self.profile = profile
        self.name = name
        self.type = type
        installPriority = 0
        valuesText = ""
        values = [:]
        manifests = []
        readyToProceed = []
    }

    init(json: JSONValue) {
        profile = json["profile"]?.stringValue ?? ""
        name = json["layer"]?.stringValue ?? ""
        type = json["type"]?.stringValue.flatMap(LayerType.init) ?? .addon
        pack = json["pack"]?.stringValue
        packVersion = json["version"]?.stringValue
        installPriority = json["installPriority"]?.intValue ?? 0
        valuesText = json["values"]?.stringValue ?? ""
        values = json["valuesTree"] ?? [:]
        manifests = (json["manifests"]?.arrayValue ?? []).map(Unstructured.init(json:))
        readyToProceed = (json["readyToProceed"]?.arrayValue ?? []).map(ReadinessProbe.init(json:))
    }

    public var json: JSONValue {
        var json: JSONValue = [
            "profile": .string(profile), "layer": .string(name), "type": .string(type.rawValue),
            "installPriority": JSONValue(installPriority), "values": .string(valuesText), "valuesTree": values,
            "manifests": .array(manifests.map(\.json)), "readyToProceed": .array(readyToProceed.map(\.json)),
        ]
        json["pack"] = pack.map { .string($0) }
        json["version"] = packVersion.map { .string($0) }
        return json
    }
}

/// The value of a variable in a revision, or the location of the value if the variable is sensitive.
public struct RevisionVariable: Sendable, Hashable {
    /// An entry of a Secret in the cluster's namespace.
    public struct SecretReference: Sendable, Hashable {
        public var name: String
        public var key: String

        public init(name: String, key: String) {
            self.name = name
            self.key = key
        }
    }

    public var profile: String
    public var name: String
    public var value: JSONValue?
    public var secret: SecretReference?

    public init(profile: String, name: String, value: JSONValue? = nil, secret: SecretReference? = nil) {
        self.profile = profile
        self.name = name
        self.value = value
        self.secret = secret
    }

    init(json: JSONValue) {
        profile = json["profile"]?.stringValue ?? ""
        name = json["name"]?.stringValue ?? ""
        value = json["value"]
        secret = json["secretRef"].map {
            SecretReference(name: $0["name"]?.stringValue ?? "", key: $0["key"]?.stringValue ?? "")
        }
    }

    public var json: JSONValue {
        var json: JSONValue = ["profile": .string(profile), "name": .string(name)]
        json["value"] = value
        json["secretRef"] = secret.map { ["name": .string($0.name), "key": .string($0.key)] }
        return json
    }
}

extension ClusterRevision {
    private static let specSchema = Schema.object(
        "The resolved intent of the cluster.",
        required: ["clusterName", "epoch", "sequence", "distribution", "kubernetesVersion", "os", "layers"],
        [
            "clusterName": .name("The name of the EdgeCluster."),
            "epoch": .integer("The epoch of the intent authority.", 0...Int(Int32.max)),
            "sequence": .integer("The sequence number of the revision within the epoch.", 0...Int(Int32.max)),
            "distribution": .string("The Kubernetes distribution.", oneOf: Distribution.allCases.map(\.rawValue)),
            "kubernetesVersion": Schema.semanticVersion("The Kubernetes version."),
            "os": .object(
                "The operating system.", required: ["pack", "version", "image"],
                [
                    "pack": .string("The pack."), "version": .string("The pack's version."),
                    "image": .string("The image: the resolved value of `options.system.uri`."),
                    "imageInputs": .array(
                        "All values that the image's reference depends on, directly or indirectly.", of: Schema(.string)
                    ),
                ]),
            "profiles": .array(
                "The profiles that the revision was built from.",
                of: .object(
                    "A profile.", required: ["name", "version", "type"],
                    [
                        "name": .string("Its name."), "version": .string("Its version."),
                        "type": .string("Its type.", oneOf: ClusterProfile.ProfileType.allCases.map(\.rawValue)),
                    ])),
            "layers": .array("The layers in installation order.", of: layerSchema),
            "variables": .array("The values of the variables.", of: variableSchema),
            "digest": Schema.string("The digest of the content.")
                .matching("^sha256:[0-9a-f]{64}$", "sha256: and 64 hexadecimal digits"),
            "signature": .string("The hub's signature of the spec, in base64."),
        ]
    ).immutable

    private static let layerSchema = Schema.object(
        "A resolved layer.", required: ["profile", "layer", "type"],
        [
            "profile": .string("The profile that contains the layer."), "layer": .string("The layer's name."),
            "type": .string(
                "The type of the layer, which determines its place in the stack.",
                oneOf: LayerType.allCases.map(\.rawValue)),
            "pack": .string("The pack; absent if the layer has only manifests."),
            "version": .string("The pack's version."),
            "installPriority": .integer("The priority of an add-on layer: lower values are installed first."),
            "values": .string("The values in the profile, as YAML. Kept as written."),
            "valuesTree": .anyObject("The pack's values, overridden by those of the profile, with macros resolved."),
            "manifests": .array("The objects to apply, in order.", of: .anyObject("An object.")),
            "readyToProceed": .readinessProbes,
        ])

    private static let variableSchema = Schema.object(
        "The value of a variable.", required: ["profile", "name"],
        [
            "profile": .string("The profile that declares the variable."), "name": .string("The variable's name."),
            "value": .any("The value; absent for a sensitive variable."),
            "secretRef": .object(
                "The Secret entry that contains the value of a sensitive variable.", required: ["name", "key"],
                ["name": .string("The name of the Secret."), "key": .string("The key of the entry.")]),
        ])

    private static let statusSchema = Schema.object(
        "The observed state of the revision.",
        [
            "conditions": .conditions,
            "observedGeneration": .integer("The latest generation that the controller has observed."),
        ])
}
