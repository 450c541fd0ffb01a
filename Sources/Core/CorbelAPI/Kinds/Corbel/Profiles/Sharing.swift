/// How a project gets the packs, profiles and templates of another: `docs/decisions/tenants.md`.
public enum Sharing {
    /// On a Namespace: the namespace whose objects it gets. On such a copy: the namespace of its original.
    public static let annotation = "corbel.dev/shared-from"

    /// The kinds that are shared, each after those that it refers to.
    public static let kinds = [
        PackRegistry.groupKind, Pack.groupKind, ClusterProfile.groupKind, ClusterTemplate.groupKind,
    ]
}

extension Resource {
    /// The value of ``Sharing/annotation``.
    public var sharedFrom: String? { annotation(Sharing.annotation) }
}
