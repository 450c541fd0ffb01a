public import CorbelAPI
public import HostStateMachine

/// An entry of the agent's data directory, and how long it lasts. `docs/reference/agent.md` describes their content.
public enum StateFile: String, CaseIterable, Sendable {
    case renewalMarker = "renewing-certificates"
    case datastoreMembers = "datastore-members"
    case nextSettings = "next-settings.json"
    /// After the other entries of its lifetime, because an interrupted reset needs it to continue.
    case settings = "settings.json"

    case journal
    case site = "site.json"
    case updateHold = "update-hold.json"

    /// Includes the hub that the host has followed its cluster to.
    case identity
    case snapshots, archives, restore, drill, local
    case snapshotDestination = "snapshot-destination"
    case snapshotScratch = "snapshot-scratch"
    case history = "history.json"
    case siteProperties = "site-properties.json"

    case content
    /// The installer that the host serves to other machines.
    case installers
    case trustedKeys = "trusted-keys"
    case localUI = "local-ui"
    case shellBan = "shell-forbidden"
    case clock = "clock.json"
    case trialBoot = "trial-boot"
    case resetRequest = "reset-requested"
    case shutdownRequest = "shutdown.json"
    case resetResult = "reset-result.json"
    /// The key that opens the encrypted data without the TPM, and the digest of the last one that a hub has stored.
    case recoveryKey = "recovery-key"
    case recoveryKeyReceipt = "recovery-key-receipt"

    /// What ends an entry. Whatever ends one lifetime also ends the shorter ones.
    public enum Lifetime: Comparable, Sendable {
        /// Any reset of Kubernetes, also the rollback of a join.
        case kubernetes
        /// The host leaves a cluster that does not reset it.
        case cluster
        /// A person resets the host in its local UI.
        case hub
        /// Only a new installation.
        case machine
    }

    public var lifetime: Lifetime {
        switch self {
        case .renewalMarker, .datastoreMembers, .nextSettings, .settings: .kubernetes
        case .journal, .site, .updateHold, .shutdownRequest: .cluster
        case .identity, .snapshots, .archives, .restore, .drill, .local, .snapshotDestination, .snapshotScratch,
            .history, .siteProperties, .recoveryKeyReceipt:
            .hub
        case .content, .installers, .trustedKeys, .localUI, .shellBan, .clock, .trialBoot, .resetRequest,
            .resetResult, .recoveryKey:
            .machine
        }
    }

    /// Returns the absolute path in a data directory.
    public func path(in directory: String) -> String { "\(directory)/\(rawValue)" }
}

/// A value that the ``StateStore`` keeps as one JSON document.
public protocol StoredState: Sendable {
    static var file: StateFile { get }
    /// Returns `nil` for a document that is not valid.
    init?(json: JSONValue)
    var json: JSONValue { get }
}

extension SettingsHistory: StoredState { public static var file: StateFile { .settings } }
extension HostSettings: StoredState { public static var file: StateFile { .nextSettings } }
extension SiteAddress: StoredState { public static var file: StateFile { .site } }
extension UpdateHold: StoredState { public static var file: StateFile { .updateHold } }
extension SiteShutdown: StoredState { public static var file: StateFile { .shutdownRequest } }
extension SiteRecord: StoredState { public static var file: StateFile { .siteProperties } }
extension HostHistory: StoredState { public static var file: StateFile { .history } }
