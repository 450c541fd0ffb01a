/// An edit of a profile that a cluster has reverted: an element of `EdgeCluster.spec.revertedEdits`.
///
/// The hub undoes it in the profile's text before each resolution, like `git revert`, and leaves later edits in place.
public struct RevertedEdit: NestedObject {
    public final class Fields: Sendable {
        public let profile = Field<String>("profile", "The name that all versions of the profile share.", .required)
        public let version = Field<String>(
            "version", "The version that brought the edit. It also stays out of later versions.", .semanticVersion,
            .required)
        public let isInPlace = Field<Bool>(
            "inPlace", "Whether that version was edited. If not, a cluster that names it again asks for the edit.",
            .omitEmpty)
        public let from = Field<JSONValue>(
            "from", "The changed parts of the profile's `spec` with the edit.", ifAbsent: [:], .anyObject)
        public let to = Field<JSONValue>("to", "The same parts without the edit.", ifAbsent: [:], .anyObject)
    }

    public static let fields = Fields()
    public var json: JSONValue

    public init(json: JSONValue) { self.json = json }

    /// The most edits that a cluster keeps out.
    public static let limit = 20
}

/// The revert of a change outside a cluster's spec and its profiles, such as of a Secret: `EdgeCluster.spec.revert`.
///
/// While the inputs resolve to the content `from`, the cluster requests the content `to` instead. After other changes,
/// that still holds for the add-on layers and the settings that are as in `from`.
public struct Revert: NestedObject {
    public final class Fields: Sendable {
        public let from = Field<String>("from", "The digest of the content that is reverted.", .planDigest, .required)
        public let to = Field<String>("to", "The digest of the revision that replaces it.", .planDigest, .required)
        public let update = Field<String?>(
            "update", "The digest of the reverted revision, if it also had what the spec now undoes.", .planDigest)
        public let layers = Field<[String]?>("layers", "The layers that have the change. By default, all that differ.")
    }

    public static let fields = Fields()
    public var json: JSONValue

    public init(json: JSONValue) { self.json = json }

    /// Whether the revert may need the revision with this name.
    public func mayName(_ revision: String) -> Bool {
        let prefix = "sha256:\(ObjectName.digest(ofRevision: revision))"
        return !revision.isEmpty && [self.to, self.from, self.update ?? ""].contains { $0.hasPrefix(prefix) }
    }
}

/// The approval of a revert: `EdgeCluster.spec.revertApproval`. It is written together with the reverted spec, so a
/// revert is never left half done. It names a revision, and so applies only once.
public struct RevertApproval: NestedObject {
    public final class Fields: Sendable {
        public let revision = Field<String>("revision", "The name of the revision that reverts the change.", .required)
        public let allowsDowntime = Field<Bool>("downtime", "Whether downtime is approved, too.", .omitEmpty)
        public let ignoresWindows = Field<Bool>(
            "outsideWindows", "Whether hosts may go down outside the maintenance windows.", .omitEmpty)
        public let approver = Field<String?>("by", "Who approved the revert. Set by the hub.")
    }

    public static let fields = Fields()
    public var json: JSONValue

    public init(json: JSONValue) { self.json = json }
}
