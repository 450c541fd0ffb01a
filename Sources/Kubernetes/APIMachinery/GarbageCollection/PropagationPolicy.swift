/// What happens to an object's dependents when it is deleted (`metav1.DeletionPropagation`).
public enum PropagationPolicy: String, Sendable, Hashable, CaseIterable {
    /// The object is deleted immediately, and its dependents afterwards.
    case background = "Background"
    /// The object stays until the dependents that block its deletion are gone.
    case foreground = "Foreground"
    /// The dependents stay and lose their reference to the object.
    case orphan = "Orphan"

    /// Blocks the removal of the object until its dependents are deleted.
    static let foregroundFinalizer = "foregroundDeletion"
    /// Blocks the removal of the object until its dependents no longer reference it.
    static let orphanFinalizer = "orphan"
    static let allFinalizers: Set<String> = [foregroundFinalizer, orphanFinalizer]

    private var finalizer: String? {
        switch self {
        case .background: nil
        case .foreground: Self.foregroundFinalizer
        case .orphan: Self.orphanFinalizer
        }
    }

    /// Returns the finalizers of an object that is deleted with `policy`. The policy's own finalizer replaces
    /// that of any other policy.
    public static func finalizers(_ present: [String], for policy: PropagationPolicy) -> [String] {
        let kept = present.filter { !allFinalizers.contains($0) || $0 == policy.finalizer }
        guard let finalizer = policy.finalizer, !kept.contains(finalizer) else { return kept }
        return kept + [finalizer]
    }
}
