public import CorbelAPI
public import Effects
public import Logging
public import ResourceClient

/// Adds events to the Timelines of clusters.
public struct TimelineWriter: Sendable {
    let client: any ResourceClient
    let time: any TimeSource
    private let logger: Logger
    /// A user's request does not wait for the timeline. The audit log has what is lost here under overload.
    private let queue = AsyncStream.makeStream(
        of: (ObjectKey, TimelineEvent).self, bufferingPolicy: .bufferingNewest(10_000))

    public init(client: any ResourceClient, time: any TimeSource, logger: Logger) {
        self.client = client
        self.time = time
        self.logger = logger
    }

    /// Records what a person has done, such as "opened a shell on host-1".
    ///
    /// - Parameter subject: An EdgeCluster, or an object of the hub that belongs to one.
    public func record(actionOf user: String, _ action: String, in subject: ObjectKey) {
        queue.continuation.yield((subject, TimelineEvent(.action, "\(user) \(action)", at: time.now)))
    }

    /// Writes the recorded actions until it is cancelled. Call it once.
    public func run() async {
        for await (subject, event) in queue.stream {
            await logging { if let cluster = try await cluster(of: subject) { try await add([event], to: cluster) } }
        }
    }

    /// Copies the notifications of AlertLogs, which keep only the latest, until it is cancelled. One hub runs it.
    public func copyNotifications() async throws {
        let copy: @Sendable (Unstructured) async -> Void = { object in
            // Older ones were copied when they were new.
            let events = AlertLog(object).notifications.compactMap(TimelineEvent.init)
                .filter { $0.time.map { time.now - $0 < .seconds(3600) } == true }
            guard !events.isEmpty else { return }
            await logging { try await add(events, to: EdgeCluster.key(namespace: object.namespace, name: object.name)) }
        }
        try await Reflector(client: client, time: time, logger: logger)
            .streamAndWatch(AlertLog.groupKind, item: copy) { _, _ in
            } change: { object, isDeleted in
                if !isDeleted { await copy(object) }
            }
    }

    func add(_ events: [TimelineEvent], to key: ObjectKey) async throws {
        guard let cluster = try await client.find(key), !cluster.isDeleting else { return }
        try await change(Timeline.self, of: cluster) { $0.events = $0.events.adding(events, now: time.now) }
    }

    /// Changes the object that has the name of its owner, and that is deleted with it.
    func change<Kind: TypedResource>(
        _: Kind.Type, of owner: Unstructured, _ edit: (inout Kind) throws -> Void
    ) async throws {
        for attemptsLeft in (0..<5).reversed() {
            let stored = try await client.find(Kind.self, namespace: owner.namespace, name: owner.name)
            var object = Kind(namespace: owner.namespace, name: owner.name)
            object.ownerReferences = [OwnerReference(to: owner, isController: false)]
            // The history of an earlier owner of the same name is replaced.
            if let stored { object.resourceVersion = stored.resourceVersion }
            if let stored, stored.ownerReferences.first?.uid == owner.uid { object = stored }
            try edit(&object)
            guard object.json != stored?.json else { return }
            do {
                let manager = "corbel-history"
                _ = try await stored == nil ? client.create(object, by: manager) : client.update(object, by: manager)
                return
            } catch let error as StatusError
                where [.conflict, .alreadyExists].contains(error.reason) && attemptsLeft > 0
            {
                continue
            }
        }
    }

    func cluster(of key: ObjectKey) async throws -> ObjectKey? {
        if key.kind == EdgeCluster.groupKind { return key }
        guard let object = try await client.find(key) else { return nil }
        let name =
            key.kind == EdgeHost.groupKind ? EdgeHost(object).consumerCluster : object.spec["clusterName"]?.stringValue
        return name.map { EdgeCluster.key(namespace: key.namespace, name: $0) }
    }

    func logging(_ write: () async throws -> Void) async {
        do {
            try await write()
        } catch {
            if !Task.isCancelled { logger.warning("cannot write a timeline", metadata: ["error": "\(error)"]) }
        }
    }
}

extension TimelineEvent {
    init?(_ notification: ClusterNotification) {
        guard let time = notification.time else { return nil }
        let (name, message) = (notification.name, notification.message)
        switch notification.state {
        case .event: self.init(.update, message, severity: notification.severity, at: time)
        case .firing: self.init(.alert, "\(name) fired: \(message)", severity: notification.severity, at: time)
        case .resolved: self.init(.alert, "\(name) was resolved", at: time)
        }
    }
}
