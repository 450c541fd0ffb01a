public import CorbelAPI

/// What an EdgeHost asks of its host. It reaches the host without any cluster.
public struct HostInstructions: Sendable, Hashable {
    /// The version of the EdgeHost.
    public var resourceVersion: String
    /// The standalone task or the repair. A host drops a task that it no longer receives, unless it has rebooted.
    public var task: HostTask?
    /// The restore that the host has to prepare.
    public var restore: RestoreRequest?
    /// Whether the host's cluster was restored without it.
    public var isFenced: Bool
    /// The move of the host's cluster to another hub.
    public var move: MoveState?
    /// The users' requests that the host has yet to respond to, by kind; `nil` if there are none.
    public var requests: JSONValue?

    /// Creates the instructions of an EdgeHost, without requests.
    public init(_ host: EdgeHost) {
        resourceVersion = host.resourceVersion
        task = host.isInMaintenance ? nil : host.siteStatus.task ?? host.assignedTask
        restore = host.restoreRequest
        isFenced = host.isFenced
        move = host.move
    }

    init(sent: SessionFormat) {
        resourceVersion = sent.resourceVersion ?? ""
        task = sent.task
        restore = sent.restore
        isFenced = sent.isFenced
        move = sent.move
        requests = sent.requests.encodedField
    }

    var message: SessionFormat {
        var sent = SessionFormat()
        sent.type = .host
        sent.resourceVersion = resourceVersion
        sent.task = task
        sent.restore = restore
        sent.isFenced = isFenced
        sent.move = move
        sent.requests = requests.flatMap([String: SessionFormat.Request].decodeField)
        return sent
    }
}
