import APIMachinery
public import ControlLoop
import CorbelAPI
public import Effects
public import Logging
public import ResourceClient
import Synchronization

/// Acquires a Lease, and runs work for as long as it holds it. The rules are those of `LeaderElection`, which is pure.
public struct LeaderElector: Sendable {
    private let configuration: LeaderElection.Configuration
    private let client: any ResourceClient
    private let time: any TimeSource
    private let random: any RandomSource
    private let logger: Logger
    /// Returns whether no other process could take the lease. It is called before each attempt.
    public var isOnlyCandidate: @Sendable () async -> Bool = { false }

    public init(
        _ configuration: LeaderElection.Configuration, client: any ResourceClient, time: any TimeSource,
        random: any RandomSource, logger: Logger
    ) {
        self.configuration = configuration
        self.client = client
        // Other candidates also wait for a lease to expire while this host is suspended.
        self.time = time.countingSuspension
        self.random = random
        self.logger = logger
    }

    /// Runs until it is cancelled, or `ending` is sent. Whenever this process becomes the leader, `lead` is started
    /// with the number of the lease's transitions, and it is cancelled as soon as this process no longer leads. If
    /// `lead` ends before its term does, this method ends too, and throws its error, if any. A term starts only once
    /// the work of the last one has ended.
    ///
    /// Once the work has ended, the lease is released at once. After a cancellation or an error, the lease expires
    /// instead, because a cancelled task can no longer write. The other candidates watch the lease, and acquire a
    /// released one without waiting for their next attempt.
    public func run(
        until ending: Signal? = nil, _ lead: @escaping @Sendable (_ transitions: Int) async throws -> Void
    ) async throws {
        let candidate = Candidate(configuration)
        try await runTogether([{ try await campaign(as: candidate, lead) }, ending?.wait])
        try Task.checkCancellation()
        try await release(as: candidate)
    }

    private func release(as candidate: Candidate) async throws {
        var event = LeaderElection.Event.release
        while let request = handle(event, as: candidate).first(where: \.isRequest) {
            event = try await send(request)
        }
        if case .failed(let error) = event {
            logger.info("cannot release the lease; it will expire", metadata: ["error": "\(error.message)"])
        }
    }

    private func handle(_ event: LeaderElection.Event, as candidate: Candidate) -> [LeaderElection.Action] {
        candidate.election.withLock {
            $0.handle(event, now: time.moment, wallClock: time.now, random: random.fraction())
        }
    }

    private func campaign(
        as candidate: Candidate, _ lead: @escaping @Sendable (_ transitions: Int) async throws -> Void
    ) async throws {
        var term: CancellableWork?
        var pending: [LeaderElection.Event] = [.tick]
        try await withThrowingDiscardingTaskGroup { group in
            // An error of a child cancels the group's children, but not this loop.
            while !Task.isCancelled, term?.isFinished != true {
                let isAlone = await isOnlyCandidate()
                candidate.election.withLock { $0.isOnlyCandidate = isAlone }
                var last = LeaderElection.Event.tick
                while let event = pending.first {
                    last = pending.removeFirst()
                    for action in handle(event, as: candidate) {
                        switch action {
                        case .startLeading(let transitions):
                            let started = CancellableWork()
                            term = started
                            logger.info("started leading", metadata: ["leaseTransitions": "\(transitions)"])
                            group.addTask { try await started.run { try await lead(transitions) } }
                        case .stopLeading(let reason):
                            logger.info("stopped leading", metadata: ["reason": "\(reason)"])
                            term?.end()
                            // Two terms must not overlap. If the work takes long to end, another process can lead.
                            await term?.waitUntilFinished()
                            term = nil
                        case .read, .write: pending.append(try await sendWithDeadline(action, for: candidate))
                        }
                    }
                }
                let wake = candidate.election.withLock(\.nextWake).map { $0 - time.moment } ?? .seconds(1)
                pending.append(try await pause(for: max(.zero, wake), after: last))
            }
        }
    }

    /// Waits for the next attempt. If the last attempt ended with reading the lease, another process holds it, and
    /// its release ends the wait early.
    private func pause(for duration: Duration, after last: LeaderElection.Event) async throws -> LeaderElection.Event {
        let tick: @Sendable () async throws -> LeaderElection.Event = {
            try await time.sleep(for: duration)
            return .tick
        }
        guard case .read(let lease?) = last else { return try await tick() }
        let release: @Sendable () async throws -> LeaderElection.Event = {
            // Without a watch, the next attempt finds the released lease.
            if (try? await watchForRelease(of: lease)) == true { return .leaseReleased }
            await Signal().wait()
            throw CancellationError()
        }
        return try await firstResult(of: [tick, release])
    }

    /// Returns `true` once the lease has been released, and `false` if the watch ends before.
    private func watchForRelease(of lease: Lease) async throws -> Bool {
        var options = ListOptions(namespace: lease.namespace)
        options.fieldSelector = "metadata.name=\(lease.name)"
        options.resourceVersion = lease.resourceVersion
        for try await event in try await client.watch(Lease.groupKind, options) {
            if case .modified(let changed) = event, Lease(changed).holder.isEmpty { return true }
        }
        return false
    }

    /// Returns the response to a request, or a failure as soon as a response would be of no use: a leader that kept
    /// waiting would lead while another one may. A later response is discarded.
    private func sendWithDeadline(
        _ action: LeaderElection.Action, for candidate: Candidate
    ) async throws -> LeaderElection.Event {
        let due = candidate.election.withLock(\.responseDeadline)
        return try await firstResult(of: [
            { try await send(action) },
            {
                try await time.sleep(for: max(.zero, due - time.moment))
                return .failed(StatusError(.timeout, "the request for the lease timed out"))
            },
        ])
    }

    private func send(_ action: LeaderElection.Action) async throws -> LeaderElection.Event {
        do {
            switch action {
            case .read(let key):
                return .read(try await client.find(Lease.self, namespace: key.namespace, name: key.name))
            case .write(.create(let object)):
                return .written(
                    Lease(try await client.create(object, WriteOptions(fieldManager: "corbel-leader-election"))))
            case .write(.update(let object)):
                let options = WriteOptions(fieldManager: "corbel-leader-election")
                return .written(Lease(try await client.update(object, subresource: nil, options)))
            default: preconditionFailure("leader election writes only its lease")
            }
        } catch let error as StatusError {
            return .failed(error)
        }
    }
}

extension LeaderElection.Action {
    fileprivate var isRequest: Bool {
        switch self {
        case .read, .write: true
        case .startLeading, .stopLeading: false
        }
    }
}

/// The election as this process sees it. It outlives the task that takes part in it.
private final class Candidate: Sendable {
    let election: Mutex<LeaderElection>

    init(_ configuration: LeaderElection.Configuration) { election = Mutex(LeaderElection(configuration)) }
}
