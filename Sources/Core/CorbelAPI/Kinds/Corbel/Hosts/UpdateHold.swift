/// The request of a person at a site that no update takes one of its hosts down: `status.updateHold` of the EdgeHost
/// and the HostMachine of the host in whose local UI it was made.
public struct UpdateHold: NestedObject {
    public final class Fields: Sendable {
        public let reason = Field<String>("reason", "Why updates are held at the site.")
        public let user = Field<String>("user", "The user of the host who holds them.")
        public let since = Field<Timestamp?>("since", "When the hold was set.")
        public let until = Field<Timestamp?>("until", "When the hold on updates expires.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// Whether the hold has not expired.
    public func isActive(at now: Timestamp) -> Bool { self.until.map { now < $0 } ?? false }

    /// Returns a sentence that says who holds updates, where, until when and why.
    public func text(on host: String) -> String {
        let end = self.until?.rfc3339 ?? ""
        return "\(self.user.prefix(32)) holds updates on \(host) until \(end): \(self.reason.prefix(200))"
    }
}
