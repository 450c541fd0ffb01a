public import CorbelAPI

/// Validates or completes objects in ways that the schema of a kind cannot express. Plugins run for every write that
/// stores an object, after defaulting and, except for Kubernetes' own kinds, after validation. What a plugin
/// returns is validated in any case.
public protocol AdmissionPlugin: Sendable {
    /// The kinds that the plugin applies to; `nil` for all kinds.
    var kinds: Set<GroupKind>? { get }

    /// Returns the object to store: `request.object`, possibly modified.
    ///
    /// - Throws: A `StatusError` that names the field, the value and what is allowed.
    func admit(_ request: AdmissionRequest) async throws -> Unstructured

    /// Returns human-readable warnings about an object that is admitted nevertheless.
    func warnings(_ request: AdmissionRequest) async -> [String]

    /// Checks whether an object may be deleted, by a client or by the garbage collector.
    ///
    /// - Throws: A `StatusError` that says what still uses the object, and what to do instead.
    func admitDeletion(of object: Unstructured, by user: UserInfo) async throws
}

extension AdmissionPlugin {
    public func admitDeletion(of object: Unstructured, by user: UserInfo) async throws {}

    public func warnings(_ request: AdmissionRequest) -> [String] { [] }
}

/// A write to be admitted.
public struct AdmissionRequest: Sendable {
    public var object: Unstructured
    /// The current object; `nil` for a create.
    public var old: Unstructured?
    /// `status`, `scale`, `approval`, `finalize` or empty.
    public var subresource: String
    public var user: UserInfo
    public var now: Timestamp
    public var definition: ResourceDefinition
    /// Whether nothing will be stored. A plugin must then have no side effects.
    public var isDryRun = false
    /// The field manager, which the client chooses freely.
    public var manager = ""
}
