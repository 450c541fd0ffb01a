public import APIServer
import CorbelAPI
public import Effects
import HostRegistration
import Synchronization

/// Rate-limits the downloads of hosts, so that updates do not saturate the uplink of a site or of the hub.
public struct ImageBandwidth: Sendable {
    /// A host aborts a download after a minute without data. If a wait would be longer than this, the rate limit is
    /// exceeded instead.
    private static let maximumWait = Duration.seconds(30)
    /// The number of bytes to send at a time under a limit: few, so that concurrent downloads share it evenly.
    private static let chunkSize = 32 << 10
    /// How soon a running download notices a new limit.
    private static let refreshInterval = Duration.seconds(5)

    /// The limits in bytes per second.
    private let total: Double?
    private let perSite: Double?
    /// Its tokens are seconds on a link, so that each link can have another rate. A burst of 100 ms compensates for
    /// sleeps that overshoot.
    private let links: RateLimiter
    private let objects: ObjectCache
    private let time: any TimeSource

    /// - Parameters:
    ///   - total: The limit for all hosts together, in megabits per second; `nil` for no limit.
    ///   - perSite: The limit for the hosts of a cluster that has none of its own.
    public init(total: Double?, perSite: Double?, objects: ObjectCache, time: any TimeSource) {
        self.total = total.map { $0 * 125_000 }
        self.perSite = perSite.map { $0 * 125_000 }
        links = RateLimiter(0.1, perSecond: 1, userLimit: 100_000, time: time)
        self.objects = objects
        self.time = time
    }

    /// Returns content that is sent within the limits of a host. A new limit also applies to a running download.
    func limiting(_ content: APIResponse.Content, for host: HostIdentity) -> APIResponse.Content {
        let unsent = Mutex<ArraySlice<UInt8>>([])
        let known = Mutex<(rates: [String: Double], uptime: Duration)?>(nil)
        var limited = content
        limited.read = { offset in
            var bytes = unsent.withLock { $0 }
            if bytes.isEmpty { bytes = try await content.read(offset)[...] }
            var (rates, checked) = known.withLock { $0 } ?? ([:], time.uptime - Self.refreshInterval)
            if time.uptime - checked >= Self.refreshInterval {
                // A download goes on while the store is unavailable.
                rates = (try? await self.rates(for: host)) ?? rates
                checked = time.uptime
                known.withLock { [rates, checked] in $0 = (rates, checked) }
            }
            let chunk = Array(rates.isEmpty ? bytes : bytes.prefix(Self.chunkSize))
            unsent.withLock { [bytes] in $0 = bytes.dropFirst(chunk.count) }
            let waits = rates.compactMap { links.reserve(Double(chunk.count) / $1, of: $0, limit: Self.maximumWait) }
            if let longest = waits.max() { try await time.sleep(for: longest) }
            return chunk
        }
        return limited
    }

    /// Returns the limited links that a host's download crosses, with their rates.
    private func rates(for host: HostIdentity) async throws -> [String: Double] {
        let name = try await objects.find(EdgeHost.self, namespace: host.namespace, name: host.name)?.consumerCluster
        let cluster = try await objects.find(EdgeCluster.self, namespace: host.namespace, name: name ?? "")
        let site = cluster?.downloadRate.map { Double($0) * 125 } ?? perSite
        return ["": total, "\(host.namespace)/\(name ?? "")": site].compactMapValues(\.self)
    }
}
