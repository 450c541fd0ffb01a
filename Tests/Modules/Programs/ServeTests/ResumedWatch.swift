import CorbelAPI
import ResourceClient
import Testing

/// The config maps of a namespace, as known to a client that lists once and then watches. If the server
/// disappears during a watch, the next one continues after the last event that arrived.
actor ResumedWatch {
    private static let namespace = "default"

    /// The revision where the next watch starts; empty before the list.
    private var revision = ""
    private(set) var present: Set<String> = []
    private(set) var gone: Set<String> = []

    /// Opens a watch that continues the previous one, after a list the first time.
    ///
    /// - Throws: An error if the server has lost events that it sent, since the revision is then in its future.
    func open(_ client: some ResourceClient) async throws -> AsyncThrowingStream<WatchEvent, any Error> {
        var options = ListOptions(namespace: Self.namespace)
        if revision.isEmpty {
            let list = try await client.list(ConfigMap.groupKind, options)
            revision = list.resourceVersion
            present = Set(list.items.map(\.name))
        }
        options.resourceVersion = revision
        return try await client.watch(ConfigMap.groupKind, options)
    }

    /// Follows a watch until the server is gone, or until an object of this name exists.
    func follow(_ events: AsyncThrowingStream<WatchEvent, any Error>, until name: String? = nil) async throws {
        for try await event in events {
            record(event)
            if let name, present.contains(name) { return }
        }
    }

    /// Receives everything written so far, by waiting for an object that is written last.
    func catchUp(_ client: some ResourceClient) async throws {
        let events = try await open(client)
        _ = try await client.create(ConfigMap(namespace: Self.namespace, name: "end"), by: "test")
        try await follow(events, until: "end")
    }

    private func record(_ event: WatchEvent) {
        switch event {
        case .added(let object):
            advance(to: object.resourceVersion)
            #expect(present.insert(object.name).inserted, "\(object.name) is created, and was there")
        case .modified(let object):
            advance(to: object.resourceVersion)
            #expect(present.contains(object.name), "\(object.name) is changed, and was not there")
        case .deleted(let object):
            advance(to: object.resourceVersion)
            #expect(present.remove(object.name) != nil, "\(object.name) is deleted, and was not there")
            gone.insert(object.name)
        case .bookmark(let reached):
            #expect(Self.number(reached) >= Self.number(revision), "a bookmark of \(reached) after \(revision)")
            revision = reached
        }
    }

    private func advance(to next: String) {
        #expect(Self.number(next) > Self.number(revision), "an event of \(next) after \(revision)")
        revision = next
    }

    private static func number(_ revision: String) -> Int64 { Int64(revision) ?? 0 }
}
