public import CorbelAPI

/// The machine, as the local UI knows it. The messages of its errors are shown to the user.
public protocol LocalHost: Sendable {
    /// Returns a user of the system; `nil` unless the user exists and may sign in with a password now.
    func account(named name: String) async throws -> LocalAccount?
    func verify(password: String, of account: LocalAccount) async throws -> Bool

    /// Returns what the agent knows, without waiting for any server.
    func status() async -> LocalStatus
    func network() async throws -> LocalNetwork
    /// Returns the steps on the way to a hub, up to the first that fails.
    func checkConnection(to url: String) async throws -> [LocalStatus.Line]
    /// Returns the end of the journal of one of ``LocalStatus/logUnits``, without credentials.
    func log(of unit: String) async -> String
    /// Returns the files of a support bundle by their names, without credentials.
    func diagnostics() async -> [String: String]
    /// Returns a QR code as SVG; `nil` if the system cannot draw one.
    func qrCode(of text: String) async -> [UInt8]?

    /// `nil` unless the host is managed locally.
    var localHub: (any LocalHubControl)? { get }
    /// Starts an empty hub that the host's cluster can move to, and returns an administrator's kubeconfig of it.
    func startStandbyHub(for user: String) async throws -> String

    /// Returns what a reboot would move and stop, and what blocks it, as lines.
    func disruptionPlan() async -> [String]

    /// Makes a change. One that may end the connection starts a moment after the call has returned.
    func perform(_ change: LocalChange) async throws
}

/// A user of the host's system.
public struct LocalAccount: Sendable, Hashable {
    public let name: String
    /// Other users may only see the state of the host, and hold updates.
    public let isAdministrator: Bool
    /// Changes with the password, which ends the user's sessions.
    public let passwordID: String

    public init(name: String, isAdministrator: Bool, passwordID: String) {
        self.name = name
        self.isAdministrator = isAdministrator
        self.passwordID = passwordID
    }
}

/// What a user can do to a host.
public enum LocalChange: Sendable, Hashable {
    /// Starts the trial of these properties in place of all local ones.
    case tryProperties(SiteProperties)
    case endTrial(keeps: Bool)
    case setClock(Timestamp)
    case pair(HubPairing)
    /// Replaces the hold on updates; `nil` lifts it.
    case hold(UpdateHold?)
    /// Forbids or allows the shells that users open through the hub.
    case forbidShells(Bool)
    /// Unless it is forced, a member of a cluster waits until its site has drained it.
    case reboot(isForced: Bool, staysOff: Bool)
    /// Unless it is forced, the host refuses during a task, and if its cluster cannot spare it.
    case reset(isForced: Bool)
    case shutDownSite(SiteShutdown)
}

/// The hub that a host is to register with.
public struct HubPairing: Sendable, Hashable {
    public let url: String
    /// The SHA-256 of the hub's CA certificate, or its start.
    public let fingerprint: PairingCode
    /// Without a token, the host waits for approval in `project`.
    public let token: String?
    public let project: String
    public let hostName: String
}
