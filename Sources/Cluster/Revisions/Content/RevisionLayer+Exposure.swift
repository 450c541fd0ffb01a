public import CorbelAPI

extension RevisionLayer {
    /// The entry of `secretKeys` with which the resolver marks a layer that ``exposesSensitiveValues``.
    public static let exposureKey = "outside-secrets"

    /// Whether an object other than a Secret has something that is made from a sensitive variable.
    public var exposesSensitiveValues: Bool { self.secretKeys.contains(Self.exposureKey) }
}
