/// How long a pass may take before its component is reported. The pass continues, since it may only be slow.
public enum PassDeadline: Sendable, Hashable {
    /// Ten minutes, for requests and commands.
    case standard
    /// Two hours, for a pass that processes a database, runs a user's stages, or waits for a host's task.
    case longWork
    /// Two days, for a pass that sends or receives gigabytes over a site's link.
    case transfer
    /// For a pass that lasts as long as it works.
    case never

    var duration: Duration? {
        switch self {
        case .standard: .seconds(600)
        case .longWork: .seconds(2 * 3600)
        case .transfer: .seconds(2 * 86_400)
        case .never: nil
        }
    }
}
