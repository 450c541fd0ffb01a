import CorbelAPI
import Synchronization

/// What users have last read from sites. It spares a site's link the refreshes of a live page, and is the last known
/// state of a site that has become unreachable.
final class ResponseCache: Sendable {
    struct Entry {
        let body: [UInt8]
        let time: Timestamp
        /// Whether its user has changed something at the site since.
        var isOutdated = false
    }

    private struct Key: Hashable {
        let reader: Site.Identity
        let target: String
    }

    /// The most bytes and responses. The oldest responses go first.
    private static let limit = (bytes: 64 << 20, count: 4000)

    private let entries = Mutex<[Key: Entry]>([:])

    func entry(for target: String, of site: Site) -> Entry? {
        entries.withLock { $0[Key(reader: site.identity, target: target)] }
    }

    func store(_ entry: Entry, for target: String, of site: Site) {
        entries.withLock { entries in
            entries[Key(reader: site.identity, target: target)] = entry
            var size = entries.values.reduce(0) { $0 + $1.body.count }
            while size > Self.limit.bytes || entries.count > Self.limit.count,
                let oldest = entries.min(by: { $0.value.time < $1.value.time })
            {
                entries[oldest.key] = nil
                size -= oldest.value.body.count
            }
        }
    }

    func markOutdated(_ site: Site) {
        let reader = site.identity
        entries.withLock { entries in
            for key in entries.keys where key.reader == reader { entries[key]?.isOutdated = true }
        }
    }
}
