import APIServer
import Effects

/// Limits how fast system images are sent, so that updates leave room for other traffic on a site's line and on the
/// hub's.
struct ImageBandwidth: Sendable {
    /// A host gives up a download after a minute without data. If too many hosts share a limit, it is exceeded instead.
    private static let longestWait = Duration.seconds(30)

    private let total: RateLimiter?
    private let perSite: RateLimiter?
    private let time: any TimeSource

    /// - Parameters:
    ///   - total: The limit for all images together, in megabits per second; `nil` for no limit.
    ///   - perSite: The limit for the images that go to one site.
    init(total: Double?, perSite: Double?, time: any TimeSource) {
        func limiter(_ megabits: Double?) -> RateLimiter? {
            guard let bytes = megabits.map({ $0 * 125_000 }) else { return nil }
            // What a tenth of a second allows makes up for sleeps that last too long.
            return RateLimiter(bytes / 10, perSecond: bytes, userLimit: 100_000, time: time)
        }
        self.total = limiter(total)
        self.perSite = limiter(perSite)
        self.time = time
    }

    /// How much of an image to send at a time: little if there is a limit, so that downloads take short turns.
    var pieceLength: Int { total == nil && perSite == nil ? 256 << 10 : 32 << 10 }

    /// Waits until a piece of an image may be sent to a site.
    func wait(toSend count: Int, to site: String) async throws {
        let waits = [
            total?.reserve(Double(count), of: "", limit: Self.longestWait),
            perSite?.reserve(Double(count), of: site, limit: Self.longestWait),
        ]
        if let longest = waits.compactMap(\.self).max() { try await time.sleep(for: longest) }
    }
}
