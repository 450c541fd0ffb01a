public import CorbelAPI
public import WebUI

/// The state of a host, for the local UI and the machine's screen.
public struct LocalStatus: Sendable {
    /// The state of one part of the host, or the result of one step of a check.
    public struct Line: Sendable, Hashable {
        public let name: String
        public let status: DisplayStatus

        public init(_ name: String, _ status: DisplayStatus) {
            self.name = name
            self.status = status
        }
    }

    /// The name, address, slots, inventory and hold on updates, in the form in which a hub shows them.
    public var host: EdgeHost
    /// The agent, the link to the hub, and Kubernetes.
    public var parts: [Line] = []
    /// Empty if the host has no hub.
    public var hubURL = ""
    /// Whether the host may be given another hub, as it may until it has registered.
    public var canPair = false
    public var pairingCode: PairingCode?
    /// The page of the console that approves the host, if it needs that.
    public var approvalURL: String?
    /// Whether the host's cluster has yet to learn of the last change of the hold.
    public var isHoldPending = false
    /// A user's restart or power-off that is not over.
    public var disruption: DisruptionRequest?
    public var isOfControlPlane = false
    /// Whether a person at the site has forbidden shells through the hub.
    public var forbidsShells = false
    /// The systemd units whose logs users may read.
    public var logUnits: [String] = []

    public init(host: EdgeHost) { self.host = host }
}

/// The site properties of a host, which may contain the proxy's password, and the state of its interfaces.
public struct LocalNetwork: Sendable {
    /// The properties of the host's own user data.
    public var own = SiteProperties()
    /// The properties from the hub and from the local UI; during a trial, those that are tried.
    public var assignment = SiteAssignment()
    /// The time left to confirm a local change; `nil` if none is on trial.
    public var timeToConfirm: Duration?
    /// Why the last local change was undone; empty if it was not.
    public var failure = ""
    /// Each interface, with its addresses as the detail.
    public var interfaces: [LocalStatus.Line] = []

    public init() {}

    var effective: SiteProperties { assignment.laidForHub(over: own) }
}
