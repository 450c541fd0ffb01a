import ContentStore
import CorbelAPI
import Effects
import OCI

/// Where a host looks for content that it lacks, so that each blob crosses the link to the hub once:
///
/// 1. in the caches of the control-plane hosts
/// 2. through the first reachable control-plane host that is ahead of it, which fetches for the whole site
/// 3. at the hub, if there is no such host or it fails
///
/// All hosts order the control plane by address, so no request goes in a circle.
public struct ContentSources: Sendable {
    /// A control-plane host of the site.
    struct Peer: Sendable {
        /// What the peer has already.
        var cache: any ContentSource
        /// What the peer has or can fetch; `nil` if it is not ahead of this host. It throws `tooManyRequests` while it
        /// is fetching.
        var mirror: (any ContentSource)?
    }

    var peers: [Peer]
    var hub: any ContentSource
    /// The host's project at the hub.
    var project: String
    var time: any TimeSource

    /// Calls `read` with one source after the other until it returns a value. A tag is taken from a cache only if the
    /// hub cannot resolve it.
    ///
    /// - Returns: `nil` if the hub does not have the item, or not for this cluster.
    /// - Throws: The hub's `StatusError`, or any other error of `read`.
    func find<Value: Sendable>(
        _ item: ContentItem, _ read: @Sendable (any ContentSource, Repository) async throws -> Value?
    ) async throws -> Value? {
        var cached: Value?
        var mirror: (any ContentSource)?
        for peer in peers {
            guard case .success(let found) = try await attempt({ try await read(peer.cache, item.repository) }) else {
                continue
            }
            if let found, !item.isTag { return found }
            cached = cached ?? found
            mirror = mirror ?? peer.mirror
        }
        while let fetching = mirror {
            switch try await attempt({ try await read(fetching, item.repository) }) {
            case .success(let found): return found ?? cached
            case .failure(let error) where error.reason == .tooManyRequests: try await time.sleep(for: .seconds(1))
            case .failure: mirror = nil
            }
        }
        let path = item.repository.description.dropFirst(item.repository.project.count)
        guard let original = Repository(project + path) else { return cached }
        switch try await attempt({ try await read(hub, original) }) {
        case .success(let found): return found ?? cached
        case .failure(let error):
            guard cached != nil || error.reason == .notFound || error.reason == .forbidden else { throw error }
            return cached
        }
    }

    /// Returns the failure of a source as a value. Other errors, such as those of this host's disk, end the search.
    private func attempt<Value>(_ body: () async throws -> Value) async throws -> Result<Value, StatusError> {
        do {
            return .success(try await body())
        } catch let error as StatusError {
            try Task.checkCancellation()
            return .failure(error)
        }
    }
}
