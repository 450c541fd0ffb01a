public import CorbelAPI
public import HubSync
import WebUI

/// The state of a local hub, as one host sees it.
public struct LocalHubStatus: Sendable, Hashable {
    /// Work that takes longer than a request.
    public enum Job: Sendable, Hashable {
        case running
        case done
        case failed(String)
    }

    /// `nil` until the host has started a hub, or is linked to one.
    public var role: HubPlacement.Role?
    /// Whether the hub on this host serves users.
    public var isReady = false
    /// The addresses of the hosts that run the hub.
    public var hubs: [String] = []
    /// The URL of the console at the hub that this host uses; `nil` while none responds.
    public var url: String?
    /// The URL of the console at the cluster's endpoint; `nil` before the pivot.
    public var clusterURL: String?
    /// What the hub or its replication is waiting for.
    public var wait: String?
    /// The import of a bundle; `nil` if there has been none since the agent started.
    public var bundle: Job?
    /// The same for a backup of the hub, and for its restore.
    public var backup: Job?, restore: Job?

    public init() {}

    var display: DisplayStatus {
        guard url != nil else { return DisplayStatus(.warning, "Unavailable", detail: wait ?? "It is starting.") }
        if let wait { return DisplayStatus(.progress, "Waiting", detail: wait) }
        if isReady { return DisplayStatus(.success, "Running") }
        return DisplayStatus(.success, "Linked", detail: "Continue in the local UI of a host that runs the hub.")
    }
}

extension LocalHubStatus.Job {
    var display: DisplayStatus {
        switch self {
        case .running: DisplayStatus(.progress, "In progress")
        case .done: DisplayStatus(.success, "Done")
        case .failed(let message): DisplayStatus(.danger, "Failed", detail: message)
        }
    }
}
