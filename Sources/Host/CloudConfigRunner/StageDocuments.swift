import CloudConfig
public import CorbelAPI

/// The stages that a host gets from its cluster, and the paths that it mounts before they run.
public struct StageDocuments: Sendable, Hashable {
    /// The `stages` of the profile: those of the OS layer, followed by those of the Kubernetes layer.
    public var profile: JSONValue?
    /// The cluster's user data.
    var userData: JSONValue?
    /// The `pack.persistentPaths` of all layers.
    var persistentPaths: [String] = []
    /// The user data of the cluster's spec, which limits the access that `userData` gives. Slots do not store it.
    var accessLimit: JSONValue?

    public init(
        profile: JSONValue? = nil, userData: JSONValue? = nil, persistentPaths: [String] = [],
        accessLimit: JSONValue? = nil
    ) {
        self.profile = profile
        self.userData = userData
        self.persistentPaths = persistentPaths
        self.accessLimit = accessLimit
    }

    /// The documents in the order in which they run, so that the user data takes precedence.
    var sources: [StageSource] {
        [
            profile.map { StageSource(origin: .profile, document: ["stages": $0]) },
            userData.map { StageSource(origin: .cluster, document: $0, accessLimit: accessLimit) },
        ].compactMap(\.self)
    }

    /// The documents without `reconcile`, which the agent runs itself, and whose changes need no boot.
    var forBoot: StageDocuments {
        var userData = userData
        userData?["stages"] = Self.withoutReconcile(self.userData?["stages"])
        return StageDocuments(
            profile: Self.withoutReconcile(profile), userData: userData, persistentPaths: persistentPaths)
    }

    var json: JSONValue {
        var json: JSONValue = [:]
        json["profile"] = profile
        json["userData"] = userData
        if !persistentPaths.isEmpty { json["persistentPaths"] = JSONValue(persistentPaths) }
        return json
    }

    private static func withoutReconcile(_ stages: JSONValue?) -> JSONValue? {
        guard var rest = stages else { return nil }
        for key in StageName.reconcile.keys { rest[key] = nil }
        return rest == [:] ? nil : rest
    }
}

extension StageDocuments {
    init(json: JSONValue) {
        self.init(
            profile: json["profile"], userData: json["userData"],
            persistentPaths: json["persistentPaths"]?.stringList ?? [])
    }
}
