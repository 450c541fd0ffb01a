import ControlLoop
import CorbelAPI

/// Renews the Kubernetes certificates of a control plane, one host at a time.
///
///     situation, first match                                        step
///     a host is renewing its certificates                           wait for it
///     no host's certificates are due                                none; requeue for when the first are
///     the first host is in maintenance, or one of the control plane
///     is disrupted by an update, joins, leaves or does not serve    wait, unless expiry is near
///     the first host has failed                                     retry with a growing backoff
///     else                                                          ask the host whose certificates expire first
///
/// Certificates are due if they expire within thirty days, or if a user has requested a renewal since they were
/// issued. A renewal takes down neither a node nor an etcd member: only the API server, the scheduler and the
/// controllers of one host restart. So when expiry is near, a renewal does not wait for hosts that are down anyway:
/// expired certificates take all of that away for longer.
struct CertificateRenewal {
    /// A month, as in Palette. It cannot be a share of the lifetime, which kubeadm's certificates do not show.
    private static let period = Duration.seconds(30 * 86_400)
    /// The time before expiry from which a renewal no longer waits for hosts that are down.
    private static let urgencyThreshold = Duration.seconds(7 * 86_400)
    /// The longest delay between checks and between attempts, so that a wrong clock is noticed after a day.
    private static let longestPause = Duration.seconds(86_400)
    /// How long a host that is renewing its certificates may be silent before the others continue without it.
    private static let patience = Duration.seconds(300)

    private let scope: ClusterScope
    private let term: LeadershipTerm
    private let now: Timestamp
    private let hosts: [Host]
    private let isAutomatic: Bool

    init(_ scope: ClusterScope, _ term: LeadershipTerm, _ now: Timestamp) {
        self.scope = scope
        self.term = term
        self.now = now
        let edgeCluster = scope.edgeCluster
        isAutomatic = edgeCluster?.certificateRenewal != .onRequest
        let request = edgeCluster?.renewCertificatesAfter.flatMap { $0 <= now ? $0 : nil }
        let isRunHere = scope.plane == .site
        hosts = isRunHere ? scope.hostMachines.compactMap { Host($0, request: request) } : []
    }

    func advance(_ decision: inout Decision) {
        if let busy = hosts.first(where: { $0.isUnderWay && !isSilent($0) }) {
            // If it stays silent, no event says when the others are to continue without it.
            decision.requeue(after: .seconds(30))
            return decision.wait(progress(of: busy))
        }
        let due = hosts.filter(isDue).sorted { ($0.first.expires, $0.name) < ($1.first.expires, $1.name) }
        guard !due.isEmpty else { return requeueWhenDue(&decision) }
        var waits: [Wait] = []
        for host in due {
            if let wait = obstacle(to: host) {
                waits.append(wait)
            } else if let rest = host.pause(now) {
                decision.requeue(after: rest)
                waits.append(failure(of: host))
            } else {
                ask(host, &decision)
                return decision.wait(progress(of: host))
            }
        }
        // The obstacle may disappear without an event for this reconciler.
        decision.requeue(after: .seconds(30))
        decision.wait(waits)
    }

    private func isDue(_ host: Host) -> Bool {
        host.isRequested || isAutomatic && host.first.ends(within: Self.period, of: now)
    }

    /// Requeues for when the first certificates are due.
    private func requeueWhenDue(_ decision: inout Decision) {
        let ends = hosts.map(\.first.expires).min()
        let later = scope.edgeCluster?.renewCertificatesAfter.flatMap { $0 > now ? $0 - now : nil }
        let next = ends.flatMap { isAutomatic ? $0 - now - Self.period : nil }
        guard let first = [later, next].compactMap(\.self).min() else { return }
        decision.requeue(after: min(max(first, .seconds(1)), Self.longestPause))
    }

    private func ask(_ host: Host, _ decision: inout Decision) {
        var told = host.machine
        let attempt = RenewalAttempt(after: host.attempt, for: host, at: now)
        told.annotations[Annotation.certificateRenewal] = attempt.json.encodedText
        told.task = HostTask(
            id: "renew-certificates-\(attempt.id)", type: .renewCertificates, epoch: scope.epoch,
            leaseTransitions: term.transitions,
            parameters: host.isRequested ? [:] : ["withinSeconds": String(Self.period.components.seconds)])
        decision.update(told, from: host.machine)
    }

    // MARK: Obstacles

    private func obstacle(to host: Host) -> Wait? {
        if !host.machine.canTakeUpdateTask || scope.isAboutToHaltUpdate(host.machine) {
            return Wait(
                "WaitingForHost", "\(host.name) renews its certificates after its current task",
                on: host.machine.key, since: host.machine.currentTaskStatus?.since,
                unblockedBy: "the agent of \(host.name) finishes its task \(host.machine.task?.type.rawValue ?? "")")
        }
        if isSilent(host) {
            return Wait(
                "NodeNotReady", "\(host.name) has not been heard from, and its certificates are due for renewal",
                on: Node.key(name: host.name),
                unblockedBy: "the node \(host.name) is heard from; its agent renews expiring certificates by itself")
        }
        return host.first.ends(within: Self.urgencyThreshold, of: now) ? nil : reasonToPostpone(of: host)
    }

    /// Returns a reason to postpone the renewal, or `nil` if there is none.
    private func reasonToPostpone(of host: Host) -> Wait? {
        if let maintenance = scope.maintenance(of: host.machine) { return maintenance }
        let machines = scope.machines.filter(\.isControlPlane).map { MachineView($0, in: scope) }
        if let obstacle = machines.lazy.filter(\.hasBegun).compactMap(\.obstacle).first { return obstacle }
        guard let update = scope.updateOfHosts else { return nil }
        return Wait(
            "UpdateUnderWay", "certificates are renewed between updates, not during one", on: update.key,
            unblockedBy: "the update \(update.name) completes, halts or is aborted")
    }

    private func isSilent(_ host: Host) -> Bool {
        guard let machine = scope.machine(ofHost: host.name) else { return false }
        let view = MachineView(machine, in: scope)
        guard view.node?.condition("Ready")?.status == .unknown else { return false }
        return view.readinessSince(now: now).map { now - $0 >= Self.patience } ?? true
    }

    // MARK: Messages

    private func progress(of host: Host) -> Wait {
        Wait(
            "RenewingCertificates", "\(host.name) is renewing its Kubernetes certificates", on: host.machine.key,
            since: host.machine.currentTaskStatus?.since,
            unblockedBy: "the agent of \(host.name) finishes its task RenewCertificates")
    }

    private func failure(of host: Host) -> Wait {
        Wait(
            "CertificateRenewalFailed", host.failure ?? "\(host.sentence): it is due again right after its renewal",
            on: host.machine.key,
            since: host.machine.currentTaskStatus?.since,
            unblockedBy:
                "the renewal succeeds; it is retried automatically within a day, or at once when "
                + "spec.certificates.renewAfter of the EdgeCluster is set to the current time")
    }

    /// The condition CertificatesValid, or `nil` while no host has reported when its certificates expire.
    var condition: Condition? {
        guard let first = hosts.min(by: { $0.first.expires < $1.first.expires }) else { return nil }
        func say(_ holds: Bool, _ reason: String, _ message: String = "") -> Condition {
            Condition("CertificatesValid", .init(holds), reason: reason, message: message)
        }
        if first.first.expires <= now {
            return say(false, "Expired", "\(first.sentence); its agent renews it automatically\(first.trouble)")
        }
        if let failed = hosts.first(where: { $0.failure != nil }) {
            return say(false, "RenewalFailed", failed.failure ?? "")
        }
        if !isAutomatic, first.first.ends(within: Self.period, of: now) {
            return say(
                false, "RenewalNotRequested",
                "\(first.sentence), and renewal is OnRequest: set spec.certificates.renewAfter of the EdgeCluster")
        }
        return say(true, "Valid")
    }
}

extension CertificateRenewal {
    /// A host that has reported when its certificates expire.
    struct Host {
        let machine: HostMachine
        let first: HostCertificates
        /// When a user last requested a renewal.
        let request: Timestamp?
        let attempt: RenewalAttempt?

        init?(_ machine: HostMachine, request: Timestamp?) {
            guard machine.role == .controlPlane, machine.hasBootstrapped, !machine.isDeleting,
                let first = machine.certificates
            else { return nil }
            self.machine = machine
            self.first = first
            // A host that joined after the request has newer certificates.
            self.request = request.flatMap { (machine.creationTimestamp ?? $0) <= $0 ? $0 : nil }
            attempt = machine.annotation(Annotation.certificateRenewal).flatMap(RenewalAttempt.init(text:))
        }

        var name: String { machine.hostName }

        /// Whether the last attempt was to replace these very certificates, and has not done so.
        private var isUnchangedSinceAttempt: Bool { attempt?.expires == first.expires.rfc3339 }

        /// Whether a user has requested a renewal that has not taken place.
        var isRequested: Bool {
            guard let request else { return false }
            return attempt?.request == request.rfc3339 ? isUnchangedSinceAttempt : true
        }

        var isUnderWay: Bool { machine.hasCertificateRenewalTask && !machine.isIdle }

        /// Returns the remaining backoff before the next attempt, or `nil` if it is due. The backoff also covers new
        /// certificates that are due again immediately because of a short lifetime: they must not restart a control
        /// plane endlessly.
        func pause(_ now: Timestamp) -> Duration? {
            guard let attempt, attempt.request == request?.rfc3339 else { return nil }
            let pause = min(.seconds(60) * (1 << min(attempt.number - 1, 12)), CertificateRenewal.longestPause)
            return attempt.at.rest(of: pause, now: now)
        }

        /// Why an attempt has left the certificates unchanged, or `nil` if none has.
        var failure: String? {
            guard isUnchangedSinceAttempt, !isUnderWay, let attempt else { return nil }
            let status = machine.hasCertificateRenewalTask ? machine.currentTaskStatus : nil
            let why =
                switch status {
                // The host has had another task since, such as that of an update.
                case nil: "the log of its agent says why"
                case let status? where status.phase.isFailure: status.message
                default: "they expire no later than before: check the host's clock"
                }
            return "\(name) could not renew its certificates in attempt \(attempt.number): \(why); \(sentence)"
        }

        var sentence: String { "\(first.name) of \(name) expires at \(first.expires.rfc3339)" }
        var trouble: String { first.message.isEmpty ? "" : ", but has failed: \(first.message)" }
    }
}

/// The last renewal that a host was asked for, as recorded in its HostMachine.
struct RenewalAttempt {
    /// The number of the attempt at the same renewal, from 1.
    var number: Int
    var at: Timestamp
    /// When the first of the host's certificates was to expire, and when the user requested the renewal, if at all
    /// (RFC 3339).
    var expires: String
    var request: String?

    init(after last: RenewalAttempt?, for host: CertificateRenewal.Host, at now: Timestamp) {
        expires = host.first.expires.rfc3339
        request = host.request?.rfc3339
        at = now
        number = 1
        guard let last, last.request == request, last.expires == expires || last.isRecent(at: now) else { return }
        number = last.number + 1
    }

    /// Whether another attempt now continues the same series.
    private func isRecent(at now: Timestamp) -> Bool { now - at < .seconds(2 * 86_400) && at <= now }

    init?(text: String) {
        guard let json = try? JSONValue(parsing: Array(text.utf8)), let expires = json["expires"]?.stringValue,
            let at = json["at"]?.stringValue.flatMap(Timestamp.init(rfc3339:))
        else { return nil }
        self.expires = expires
        self.at = at
        number = json["attempt"].flatMap { RetriedTask.number($0.encodedText) } ?? 1
        request = json["request"]?.stringValue
    }

    var json: JSONValue {
        var json: JSONValue = [
            "attempt": JSONValue(number), "at": .string(at.rfc3339), "expires": .string(expires),
        ]
        json["request"] = request.map { .string($0) }
        return json
    }

    /// The ID of the attempt. It identifies a task, so every attempt has its own.
    var id: String { "\(at.rfc3339)-\(number)" }
}

extension HostMachine {
    /// Whether the host's current task is to renew its certificates.
    var hasCertificateRenewalTask: Bool {
        json["spec", "task", "type"] == .string(HostTask.TaskType.renewCertificates.rawValue)
    }
}
