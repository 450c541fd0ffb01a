import CorbelAPI
import Planning
import Revisions

/// Remembers what the resolutions of all clusters with the same profiles request: manifests, digests and most charts.
///
/// A resolution starts over whenever it has requested something. With these results at hand, one attempt is enough.
struct CommonRequests: Sendable {
    private enum Entry {
        case ofOne(cluster: String, Set<ResolutionRequest>)
        case common(Set<ResolutionRequest>)
    }

    private let entries = SharedCache<JSONValue, Entry>(limit: 32 << 20)

    /// Returns the requests that a resolution will probably make.
    func expected(for input: ResolutionInput) -> Set<ResolutionRequest> {
        if case .common(let requests) = entries[Self.key(of: input)] { requests } else { [] }
    }

    /// Records the requests of a valid resolution. Those that the first two clusters share count as common: later
    /// resolutions no longer show which results they have used.
    func record(_ requests: Set<ResolutionRequest>, of input: ResolutionInput) {
        let key = Self.key(of: input)
        let entry: Entry
        switch entries[key] {
        case nil: entry = .ofOne(cluster: input.cluster.name, requests)
        case .ofOne(let cluster, let first) where cluster != input.cluster.name:
            entry = .common(first.intersection(requests))
        default: return
        }
        entries.insert(entry, bytes: requests.reduce(key.footprint) { $0 + $1.json.footprint }, for: key)
    }

    /// Names the project, since no result may reach another one.
    private static func key(of input: ResolutionInput) -> JSONValue {
        let profiles: [JSONValue] = input.profiles.map(\.json) + input.cluster.profiles.map(\.json)
        return .array([.string(input.cluster.namespace)] + profiles)
    }
}
