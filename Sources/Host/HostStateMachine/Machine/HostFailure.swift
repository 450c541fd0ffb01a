import CorbelAPI

/// Why an action failed.
public struct HostFailure: Error, Sendable, Hashable {
    public enum Kind: Sendable, Hashable, CaseIterable {
        case noSpace
        case digestMismatch
        case network
        case timeout
        /// The cluster is unavailable: its API server is unreachable, or the datastore has no quorum.
        case unavailable
        case commandFailed
        /// A component has not started in time after a change. Retrying would not help.
        case startFailed
        /// A step of the user's stages has failed.
        case stageFailed
        /// New site properties were refused, or undone after their trial.
        case siteFailed
        case io
        /// The request is invalid. Retrying would not help.
        case invalid
        case notFound
        /// The action was cancelled.
        case cancelled

        /// The reason to report for the failure.
        var reason: HostTaskStatus.Reason {
            switch self {
            case .noSpace: .noSpace
            case .digestMismatch: .digestMismatch
            case .network: .network
            case .timeout, .startFailed: .timeout
            case .unavailable: .unavailable
            case .commandFailed: .commandFailed
            case .stageFailed: .stageFailed
            case .siteFailed: .sitePropertiesFailed
            case .io: .io
            case .invalid: .invalid
            case .notFound: .notFound
            case .cancelled: .cancelled
            }
        }

        var isTransient: Bool {
            switch self {
            case .network, .timeout, .unavailable, .commandFailed, .io, .digestMismatch: true
            case .noSpace, .startFailed, .stageFailed, .siteFailed, .invalid, .notFound, .cancelled: false
            }
        }

        /// The cause to record for the failure. A network failure may have any origin, so it is not attributed to the
        /// host.
        var cause: HostTaskStatus.Cause {
            switch self {
            case .network, .unavailable, .notFound, .invalid, .cancelled: .cluster
            case .noSpace, .digestMismatch, .timeout, .commandFailed, .startFailed, .stageFailed, .siteFailed, .io:
                .host
            }
        }
    }

    public var kind: Kind
    public var message: String
    public var cannotBeUndone: [String]

    public init(_ kind: Kind, _ message: String, cannotBeUndone: [String] = []) {
        self.kind = kind
        self.message = message
        self.cannotBeUndone = cannotBeUndone
    }

    /// Attributes the failure of an operation that needs the cluster, such as a join. While the cluster is unavailable,
    /// a timeout or a failed command becomes `unavailable`, which does not count against the host.
    public func attributed(isClusterAvailable: Bool) -> HostFailure {
        guard [.timeout, .commandFailed, .startFailed].contains(kind), !isClusterAvailable else { return self }
        return HostFailure(.unavailable, message, cannotBeUndone: cannotBeUndone)
    }
}

extension HostFailure: CustomStringConvertible {
    public var description: String { message }
}
