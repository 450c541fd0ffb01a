import CorbelAPI
import WebUI

/// What the list of hosts counts and filters by, most urgent first. The raw value is that of `?state=`.
enum HostCategory: String, Sendable, CaseIterable {
    case unapproved, unreachable, maintenance, unregistered
    case inUse = "in-use"
    case free, revoked

    init(_ state: EdgeHost.State, isUnreachable: Bool) {
        self =
            switch state {
            case .unapproved: .unapproved
            case .unregistered: .unregistered
            case .maintenance: .maintenance
            case .revoked: .revoked
            case .ready: isUnreachable ? .unreachable : .free
            case .inUse: isUnreachable ? .unreachable : .inUse
            }
    }

    var label: String {
        switch self {
        case .unapproved: "Waiting for approval"
        case .unreachable: "Unreachable"
        case .maintenance: "In maintenance"
        case .unregistered: "Not registered yet"
        case .inUse: "In use"
        case .free: "Free"
        case .revoked: "Revoked"
        }
    }

    var tone: Tone {
        switch self {
        case .unapproved: .attention
        case .maintenance: .warning
        case .unregistered: .progress
        case .inUse, .free: .success
        case .unreachable, .revoked: .neutral
        }
    }

    /// Whether the count is shown even if it is zero.
    var isUsual: Bool { self == .inUse || self == .free || self == .unreachable }
}
