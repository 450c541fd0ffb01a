import CorbelAPI

/// What is known about the instance of a provisioned Machine. A Machine has only one instance in its life.
enum InstanceState: String {
    /// It may exist or not.
    case requested = "Requested"
    /// It has run, and is never created again.
    case created = "Created"
    /// Someone else has deleted it.
    case lost = "Lost"
    /// It is gone, and the Machine may go too.
    case deleted = "Deleted"
}

extension Machine {
    /// `nil` unless a provider creates the host.
    var instanceState: InstanceState? {
        get { annotation(Annotation.instanceState).flatMap { InstanceState(rawValue: $0) } }
        set { annotations[Annotation.instanceState] = newValue?.rawValue }
    }

    var instanceName: String? { annotation(Annotation.instance) }
    var hostKey: String? { annotation(Annotation.hostKey) }
}
