public import ControlLoop
public import CorbelAPI

/// A host, as a ``PoolBudget`` sees it.
public struct PoolHost: Sendable {
    public let name: String
    /// The object that a wait for this host refers to.
    public let key: ObjectKey
    public let availability: Availability
    /// The wait for the end of the host's maintenance, whether the host is up or not.
    public let maintenance: Wait?
    /// Why a control-plane host that has started to join is not a healthy member.
    public let problem: Wait?

    public init(
        _ name: String, key: ObjectKey, availability: Availability, maintenance: Wait? = nil, problem: Wait? = nil
    ) {
        self.name = name
        self.key = key
        self.availability = availability
        self.maintenance = maintenance
        self.problem = problem
    }

    /// Returns what ends the wait for a host that may be lost. A control-plane host has to be replaced, not just
    /// removed.
    public static func returnOrRemoval(of host: String, isControlPlane: Bool) -> String {
        "\(host) comes back, or its pool " + (isControlPlane ? "names another host in its place" : "no longer names it")
    }
}
