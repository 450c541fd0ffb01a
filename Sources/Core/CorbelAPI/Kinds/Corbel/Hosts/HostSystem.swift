/// The operating system of a host that is not a member of a cluster: `EdgeHost.spec.os`.
public struct HostSystem: NestedObject {
    public final class Fields: Sendable {
        public let pack = Field<String>("pack", "The name of an OS pack.", .dnsLabel, .required)
        public let version = Field<String>("version", "The pack's version.", .length(1...64), .required)
        public let image = Field<String?>(
            "image", "The pack's image with its digest. The hub sets it whenever another of these fields changes.")
        public let validateTimeout = Field<Duration>(
            "validateTimeout", "How long the new OS image may take to become healthy: 1m to 24h.",
            default: Defaults.validateTimeout)
        public let retries = Field<Int>(
            "retries", "Increase it to try again after a failure, even with an image that has failed on this host.",
            .counter)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// The range of `validateTimeout`. The new OS image has to reach the hub, which it tries every 30 seconds.
    public static let validateTimeouts: ClosedRange<Duration> = .seconds(60)...(.seconds(86_400))

    /// The pack and its version as users write them, such as `edge-os:2.1.0`.
    public var title: String { "\(self.pack):\(self.version)" }
}
