public import CorbelAPI

extension HostRolloutStatus {
    /// The phase as the site reported it, even if this release does not know it.
    public var phaseName: String { json[path: Self.fields.phase.path]?.stringValue ?? "" }

    /// Whether the host is being updated or has failed, as opposed to waiting or done.
    public var isInProgress: Bool {
        switch self.phase {
        case .pending, .prepared, .done: false
        default: true
        }
    }
}
