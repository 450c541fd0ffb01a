public import CorbelAPI

/// Leader election with a Lease: client-go's `leaderelection` as a state machine.
///
/// Whether a lease has expired depends on when this process saw it change, never on the times in it, so the clocks of
/// the hosts need not agree. `now` is local, monotonic, and includes the time that a host was suspended; `wallClock`
/// is only written to the lease.
///
/// Unlike client-go, a leader counts its deadline from its last successful request, and not from the response. Terms
/// then never overlap, but two responses in a row have to fit into one deadline. So while responses are slow, the
/// leader writes a lease that lasts up to four times as long. The only candidate always does.
///
///     state       event                          next        action
///     waiting     tick, attempt due              reading     read
///     waiting     leaseReleased                  reading     read
///     reading     lease held by another, alive   waiting     -
///     reading     lease free, own or expired     writing     write (create or update with its resourceVersion)
///     writing     written                        leading     startLeading with the lease's transitions, once
///     writing     refused or failed              waiting     -
///     leading     tick, attempt due              renewing    write
///     renewing    written                        leading     -
///     renewing    refused or failed              renewing    read, after the retry period
///     any leading renew deadline has passed      waiting     stopLeading
///     any leading release                        releasing   stopLeading, read
///     writing     release                        releasing   read
///     releasing   lease still held               stopped     write an empty holder
///     stopped     that write conflicts           releasing   read, at most three times
public struct LeaderElection: Sendable {
    public struct Configuration: Sendable, Hashable {
        public var identity: String
        public var lease: ObjectKey
        /// How long other candidates wait after the last change that they saw before they take the lease.
        public var leaseDuration: Duration
        /// How long a leader continues without a renewal.
        public var renewDeadline: Duration
        /// The time between two attempts.
        public var retryPeriod: Duration

        public init(
            identity: String, lease: ObjectKey, leaseDuration: Duration = .seconds(15),
            renewDeadline: Duration = .seconds(10), retryPeriod: Duration = .seconds(2)
        ) {
            precondition(!identity.isEmpty, "an empty identity means that nobody holds the lease")
            precondition(lease.kind == Lease.groupKind, "leaders are elected by a Lease")
            precondition(
                leaseDuration > renewDeadline && renewDeadline > retryPeriod && retryPeriod > .zero,
                "leader election requires leaseDuration > renewDeadline > retryPeriod > 0")
            self.identity = identity
            self.lease = lease
            self.leaseDuration = leaseDuration
            self.renewDeadline = renewDeadline
            self.retryPeriod = retryPeriod
        }
    }

    public enum Event: Sendable, Hashable {
        /// Time has passed.
        case tick
        /// The result of reading the lease; `nil` if it does not exist.
        case read(Lease?)
        /// The lease as the server stored it after the last `write`.
        case written(Lease)
        /// The last `read` or `write` failed, or got no response.
        case failed(StatusError)
        /// A watch has shown that the holder has released the lease, so the next attempt is due at once.
        case leaseReleased
        /// The process is about to exit and releases the lease, so that another candidate can take it immediately.
        case release
    }

    public enum Action: Sendable, Hashable {
        case read(ObjectKey)
        case write(Mutation)
        /// This process leads from now on. Every task that it issues carries the number of transitions.
        case startLeading(transitions: Int)
        /// This process must stop making decisions immediately.
        case stopLeading(reason: String)
    }

    private enum Request: Sendable, Hashable { case none, reading, writing }

    private let configuration: Configuration
    private var request = Request.none
    private var requestStarted = Timestamp(microseconds: 0)
    private var observed: Lease?
    private var observedAt = Timestamp(microseconds: 0)
    /// The highest number of transitions observed so far; `nil` before the first lease. A lease that was deleted, or
    /// restored from a backup, continues from here: hosts refuse the tasks of a term that looks earlier than the last.
    private var transitions: Int?
    private var nextAttempt = Timestamp(microseconds: .min)
    private var lastRenewal = Timestamp(microseconds: 0)
    /// The time to add to the next lease, and the time that was added to the last one that the server has stored.
    private var wantedExtension = Duration.zero
    private var grantedExtension = Duration.zero
    private var hasEnded = false
    private var releaseRetries = 3
    /// Whether the observed lease may be written without reading it first.
    private var isObservationFresh = false
    public private(set) var isLeading = false
    /// Whether no other process could take over, so that a short lease would only end terms without need.
    public var isOnlyCandidate = false

    public init(_ configuration: Configuration) { self.configuration = configuration }

    private var renewDeadline: Duration { configuration.renewDeadline + grantedExtension }
    private var longestExtension: Duration { configuration.leaseDuration * 3 }

    /// When the next `tick` is due.
    public var nextWake: Timestamp? {
        if hasEnded { return nil }
        return isLeading ? min(nextAttempt, lastRenewal + renewDeadline) : nextAttempt
    }

    /// When the last request times out and counts as `failed`. A leader has to stop by then, and a lease that was
    /// requested that long ago starts no term.
    public var responseDeadline: Timestamp {
        isLeading ? lastRenewal + renewDeadline : requestStarted + configuration.renewDeadline + wantedExtension
    }

    /// Handles an event and returns the resulting actions. `random` lies in 0..<1 and spreads the attempts of
    /// several candidates.
    public mutating func handle(_ event: Event, now: Timestamp, wallClock: Timestamp, random: Double) -> [Action] {
        precondition((0..<1).contains(random), "random must be in 0..<1")
        if hasEnded { return continueRelease(after: event, wallClock: wallClock) }
        if case .release = event { return release() }
        var actions = stepDownIfOverdue(now: now)
        switch event {
        case .tick: actions += attempt(now: now, wallClock: wallClock, random: random)
        case .leaseReleased:
            nextAttempt = now
            actions += attempt(now: now, wallClock: wallClock, random: random)
        case .read(let lease): actions += handleRead(lease, now: now, wallClock: wallClock)
        case .written(let lease): actions += handleWrite(lease, now: now)
        case .failed: handleFailure()
        case .release: break
        }
        return actions
    }

    private mutating func stepDownIfOverdue(now: Timestamp) -> [Action] {
        guard isLeading, now - lastRenewal >= renewDeadline else { return [] }
        return stop("the lease was not renewed within \(renewDeadline.goNotation)")
    }

    private mutating func stop(_ reason: String) -> [Action] {
        isLeading = false
        isObservationFresh = false
        return [.stopLeading(reason: reason)]
    }

    private mutating func attempt(now: Timestamp, wallClock: Timestamp, random: Double) -> [Action] {
        guard now >= nextAttempt else { return [] }
        // A leader renews at a fixed interval. Candidates add jitter, so that they do not all write the
        // moment a lease expires.
        nextAttempt = now + configuration.retryPeriod * (isLeading ? 1 : 1 + 0.2 * random)
        requestStarted = now
        // More slowly than time passes, so that no write brings the expiry forward.
        wantedExtension = max(.zero, wantedExtension - configuration.retryPeriod / 2)
        if isOnlyCandidate { wantedExtension = longestExtension }
        if isLeading, isObservationFresh, let observed {
            request = .writing
            return [.write(.update(Unstructured(claim(over: observed, wallClock: wallClock))))]
        }
        request = .reading
        return [.read(configuration.lease)]
    }

    private mutating func handleRead(_ lease: Lease?, now: Timestamp, wallClock: Timestamp) -> [Action] {
        guard request == .reading else { return [] }
        request = .none
        observe(lease, now: now)
        guard let lease else {
            request = .writing
            return [.write(.create(Unstructured(claim(over: nil, wallClock: wallClock))))]
        }
        if lease.holder != configuration.identity {
            let lost = isLeading ? stop("\(lease.holder.isEmpty ? "nobody" : lease.holder) holds the lease") : []
            if isAlive(lease, now: now) { return lost }
            request = .writing
            return lost + [.write(.update(Unstructured(claim(over: lease, wallClock: wallClock))))]
        }
        request = .writing
        return [.write(.update(Unstructured(claim(over: lease, wallClock: wallClock))))]
    }

    private mutating func observe(_ lease: Lease?, now: Timestamp) {
        let latency = Duration.seconds((now - requestStarted).components.seconds)
        wantedExtension = max(wantedExtension, min(latency * 8, longestExtension))
        // Compare the spec, not the resourceVersion: a change to the metadata is no sign of life.
        if observed?.spec != lease?.spec || observed?.uid != lease?.uid { observedAt = now }
        observed = lease
        if let lease { transitions = max(transitions ?? 0, lease.transitions) }
        isObservationFresh = lease?.holder == configuration.identity
    }

    private func isAlive(_ lease: Lease, now: Timestamp) -> Bool {
        !lease.holder.isEmpty && now - observedAt < max(lease.duration, configuration.leaseDuration)
    }

    private mutating func handleWrite(_ lease: Lease, now: Timestamp) -> [Action] {
        guard request == .writing else { return [] }
        request = .none
        observe(lease, now: now)
        guard lease.holder == configuration.identity else { return [] }
        // The renewal counts from its request, since the lease may have started to run for other candidates then.
        lastRenewal = requestStarted
        grantedExtension = min(max(.zero, lease.duration - configuration.leaseDuration), wantedExtension)
        guard !isLeading, now - lastRenewal < renewDeadline else { return [] }
        isLeading = true
        return [.startLeading(transitions: lease.transitions)]
    }

    private mutating func handleFailure() {
        request = .none
        isObservationFresh = false
    }

    private mutating func release() -> [Action] {
        hasEnded = true
        // A write that was interrupted may have renewed or acquired the lease, so it is read first.
        if isLeading { return stop("the process is stopping") + [.read(configuration.lease)] }
        return request == .writing ? [.read(configuration.lease)] : []
    }

    private mutating func continueRelease(after event: Event, wallClock: Timestamp) -> [Action] {
        // The server may apply the interrupted write only after the read.
        if case .failed(let error) = event, error.reason == .conflict, releaseRetries > 0 {
            releaseRetries -= 1
            return [.read(configuration.lease)]
        }
        guard case .read(var lease?) = event, lease.holder == configuration.identity else { return [] }
        lease.holder = ""
        lease.duration = .seconds(1)
        lease.renewTime = wallClock
        return [.write(.update(Unstructured(lease)))]
    }

    /// Returns the existing or a new lease with this process as its holder.
    private func claim(over lease: Lease?, wallClock: Timestamp) -> Lease {
        var claim = lease ?? Lease(namespace: configuration.lease.namespace, name: configuration.lease.name)
        // A process that restarts under the same identity is a new leader to the agents: its tasks from before the
        // restart are older.
        if claim.holder != configuration.identity || !isLeading {
            claim.transitions = transitions.map { $0 + 1 } ?? 0
            claim.acquireTime = wallClock
            claim.holder = configuration.identity
        } else if let transitions, claim.transitions < transitions {
            // The lease was restored from a backup. Processes that start later know the number only from there, and
            // would repeat the terms of earlier leaders.
            claim.transitions = transitions
        }
        claim.duration = configuration.leaseDuration + wantedExtension
        claim.renewTime = wallClock
        return claim
    }
}
