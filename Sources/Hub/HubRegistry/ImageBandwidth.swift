import APIServer
public import Effects

/// Rate-limits the downloads of hosts, so that updates do not saturate the uplink of a site or of the hub.
public struct ImageBandwidth: Sendable {
    /// A host aborts a download after a minute without data. If a wait would be longer than this, the rate limit is
    /// exceeded instead.
    private static let maximumWait = Duration.seconds(30)

    private let total: RateLimiter?
    private let perSite: RateLimiter?
    private let time: any TimeSource

    /// - Parameters:
    ///   - total: The limit for all hosts together, in megabits per second; `nil` for no limit.
    ///   - perSite: The limit for the hosts of one site.
    public init(total: Double?, perSite: Double?, time: any TimeSource) {
        func limiter(_ megabits: Double?) -> RateLimiter? {
            guard let bytes = megabits.map({ $0 * 125_000 }) else { return nil }
            // A burst of 100 ms compensates for sleeps that overshoot.
            return RateLimiter(bytes / 10, perSecond: bytes, userLimit: 100_000, time: time)
        }
        self.total = limiter(total)
        self.perSite = limiter(perSite)
        self.time = time
    }

    /// The number of bytes to send at a time under a limit: few, so that concurrent downloads share it evenly.
    static let chunkSize = 32 << 10

    var isLimited: Bool { total != nil || perSite != nil }

    /// Waits until `count` bytes may be sent to `site`.
    func wait(toSend count: Int, to site: String) async throws {
        let waits = [
            total?.reserve(Double(count), of: "", limit: Self.maximumWait),
            perSite?.reserve(Double(count), of: site, limit: Self.maximumWait),
        ]
        if let longest = waits.compactMap(\.self).max() { try await time.sleep(for: longest) }
    }
}
