public import CorbelAPI

/// A validation error in a profile, or in a cluster's use of it.
public struct ProfileProblem: Error, Sendable, Hashable {
    public enum Reason: String, Sendable, Hashable, CaseIterable {
        case invalidVersion = "InvalidVersion"
        case invalidYAML = "InvalidYAML"
        case invalidManifest = "InvalidManifest"
        case invalidProbe = "InvalidProbe"
        case invalidSnapshotPolicy = "InvalidSnapshotPolicy"
        case layersOutOfOrder = "LayersOutOfOrder"
        case layerMissing = "LayerMissing"
        case layerNotAllowed = "LayerNotAllowed"
        case duplicateLayer = "DuplicateLayer"
        case packMissing = "PackMissing"
        case packNotFound = "PackNotFound"
        case packLayerMismatch = "PackLayerMismatch"
        case notFIPS = "NotFIPS"
        case profileNotFound = "ProfileNotFound"
        case composition = "Composition"
        case dependency = "Dependency"
        case invalidPreset = "InvalidPreset"
        case invalidValue = "InvalidValue"
        case chartFailed = "ChartFailed"
        case unknownDistribution = "UnknownDistribution"
        case unknownMacro = "UnknownMacro"
        case unresolvedReference = "UnresolvedReference"
        case referenceCycle = "ReferenceCycle"
        case undeclaredVariable = "UndeclaredVariable"
        case missingVariable = "MissingVariable"
        case invalidVariable = "InvalidVariable"
        case immutableVariable = "ImmutableVariable"
        case sensitiveValue = "SensitiveValue"
        case secretMissing = "SecretMissing"
        case revertImpossible = "RevertImpossible"
        case imageMissing = "ImageMissing"
        case imageNotPinned = "ImageNotPinned"
        case kubernetesNotInImage = "KubernetesNotInImage"
        case invalidStage = "InvalidStage"
        case invalidConfiguration = "InvalidConfiguration"
        case revisionTooLarge = "RevisionTooLarge"
        case networkPackChanged = "NetworkPackChanged"
        case storagePackChanged = "StoragePackChanged"
        case distributionChanged = "DistributionChanged"
        case kubernetesDowngrade = "KubernetesDowngrade"
        case kubernetesMinorSkipped = "KubernetesMinorSkipped"
    }

    public var reason: Reason
    /// The profile's name and version, such as `infrastructure 1.0.0`; empty for a problem in the EdgeCluster.
    public var profile: String
    public var layer: String?
    /// The path or line in the layer's values or manifests, or the variable.
    public var path: String?
    /// The value found; `nil` if there is none, or if it is sensitive.
    public var value: JSONValue?
    /// What is wrong, and what is allowed.
    public var message: String
    /// The field of the object that has the problem, such as `spec.layers[1].values`.
    public var field: String

    public init(
        _ reason: Reason, profile: String = "", layer: String? = nil, path: String? = nil, value: JSONValue? = nil,
        field: String, _ message: String
    ) {
        self.reason = reason
        self.profile = profile
        self.layer = layer
        self.path = path
        self.value = value
        self.message = message
        self.field = field
    }

    /// The problem as the API server reports it.
    public var fieldError: FieldError {
        let place = path.map { "\($0): " } ?? ""
        return FieldError(errorReason, field, value: value, place + message)
    }

    private var errorReason: FieldError.Reason {
        switch reason {
        case .missingVariable, .layerMissing, .packMissing, .imageMissing: .required
        case .duplicateLayer: .duplicate
        case .profileNotFound, .packNotFound, .secretMissing: .notFound
        case .immutableVariable, .networkPackChanged, .storagePackChanged, .distributionChanged, .kubernetesDowngrade,
            .kubernetesMinorSkipped, .layerNotAllowed, .sensitiveValue:
            .forbidden
        case .unknownDistribution: .notSupported
        default: .invalid
        }
    }
}

extension ProfileProblem: CustomStringConvertible {
    /// One human-readable line: `profile infrastructure 1.0.0, layer k8s, cluster.name: message: "value"`.
    public var description: String {
        let places = [profile.isEmpty ? nil : "profile \(profile)", layer.map { "layer \($0)" }, path]
        let place = places.compactMap(\.self).joined(separator: ", ")
        let shown = value.map { ": \($0.encodedText.prefix(200))" } ?? ""
        return SecretPlaceholder.describing("\(place.isEmpty ? field : place): \(message)\(shown)")
    }
}
