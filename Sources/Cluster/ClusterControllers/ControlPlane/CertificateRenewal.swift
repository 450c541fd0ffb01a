import ControlLoop
import CorbelAPI
import Disruption

/// Renews the Kubernetes certificates of a control plane, one host at a time.
///
///     situation, first match                                        step
///     a host is renewing its certificates                           wait for it, unless it is stuck and expiry is near
///     no host's certificates are due                                requeue for the earliest due date
///     the host is in maintenance, an update is in progress, or a
///     control-plane host is joining, leaving or unavailable         wait, unless expiry is near
///     the host's last attempt has failed                            retry with exponential backoff
///     otherwise                                                     start the host that expires first
///
/// Certificates are due if they expire within thirty days, or if a user has requested a renewal since they were issued.
/// A renewal restarts only the API server, the scheduler and the controller manager of one host, not its node or its
/// etcd member. Expired certificates would cause a longer outage, so a renewal close to expiry does not wait for
/// unavailable hosts.
struct CertificateRenewal {
    /// How long before expiry certificates are due: a month, as in Palette. It is not a fraction of their lifetime,
    /// which kubeadm's certificates do not reveal.
    private static let renewBefore = Duration.seconds(30 * 86_400)
    /// The time before expiry from which a renewal no longer waits for hosts that are down.
    private static let urgencyThreshold = Duration.seconds(7 * 86_400)
    /// The maximum delay between checks and between attempts, so that a corrected clock is noticed within a day.
    private static let maxDelay = Duration.seconds(86_400)
    /// How long a renewing host may be unreachable before the other hosts continue without it.
    private static let gracePeriod = Duration.seconds(300)
    /// A renewal takes a few minutes.
    private static let stuckAfter = Duration.seconds(3600)
    /// The seconds by which kubeadm backdates a certificate.
    private static let toleratedClockOffset: UInt = 300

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
        hosts = scope.awaitsPivot ? [] : scope.hostMachines.compactMap { Host($0, request: request) }
    }

    func advance(_ decision: inout Decision) {
        if let renewing = hosts.first(where: { $0.isRenewing && !isUnreachable($0) && !isOvertaken($0) }) {
            // No event marks the end of `gracePeriod`.
            decision.requeue(after: .seconds(30))
            return decision.wait(progress(of: renewing))
        }
        let due = hosts.filter(isDue).sorted { ($0.certificate.expires, $0.name) < ($1.certificate.expires, $1.name) }
        guard !due.isEmpty else { return requeueWhenDue(&decision) }
        var waits: [Wait] = []
        for host in due {
            if let wait = blocker(to: host) {
                waits.append(wait)
            } else if let delay = host.backoff(now) {
                decision.requeue(after: delay)
                waits.append(failure(of: host))
            } else {
                startRenewal(host, &decision)
                return decision.wait(progress(of: host))
            }
        }
        // A blocker may disappear without an event for this reconciler.
        decision.requeue(after: .seconds(30))
        decision.wait(waits)
    }

    /// Whether other hosts can no longer wait for a renewal that does not end, as on a host with a full disk.
    private func isOvertaken(_ host: Host) -> Bool {
        guard let started = host.attempt?.at, now - started >= Self.stuckAfter else { return false }
        return hosts.contains { $0.name != host.name && $0.certificate.ends(within: Self.urgencyThreshold, of: now) }
    }

    private func isDue(_ host: Host) -> Bool {
        host.isRequested || isAutomatic && host.certificate.ends(within: Self.renewBefore, of: now)
    }

    /// Requeues for when the first certificates are due.
    private func requeueWhenDue(_ decision: inout Decision) {
        let ends = hosts.map(\.certificate.expires).min()
        let later = scope.edgeCluster?.renewCertificatesAfter.flatMap { $0 > now ? $0 - now : nil }
        let next = ends.flatMap { isAutomatic ? $0 - now - Self.renewBefore : nil }
        guard let first = [later, next].compactMap(\.self).min() else { return }
        decision.requeue(after: min(max(first, .seconds(1)), Self.maxDelay))
    }

    private func startRenewal(_ host: Host, _ decision: inout Decision) {
        var updated = host.machine
        let attempt = RenewalAttempt(after: host.attempt, for: host, at: now)
        updated.annotations[Annotation.certificateRenewal] = attempt.json.encodedText
        updated.task = HostTask(
            id: "renew-certificates-\(attempt.id)", type: .renewCertificates, epoch: scope.epoch,
            leaseTransitions: term.transitions,
            parameters: TaskParameters {
                $0.withinSeconds = host.isRequested ? nil : Int(Self.renewBefore.components.seconds)
            })
        decision.update(updated, from: host.machine)
    }

    // MARK: Blockers

    private func blocker(to host: Host) -> Wait? {
        if !host.machine.canTakeUpdateTask || scope.isAboutToHaltUpdate(host.machine) {
            return Wait(
                .waitingForHost, "\(host.name) renews its certificates after its current task",
                on: host.machine.key, since: host.machine.currentTaskStatus?.since,
                unblockedBy: "the agent of \(host.name) finishes its task \(host.machine.task?.type.rawValue ?? "")")
        }
        if isUnreachable(host) {
            return Wait(
                .nodeNotReady, "\(host.name) is unreachable, and its certificates are due for renewal",
                on: Node.key(name: host.name),
                unblockedBy: "\(host.name) is reachable again; its agent renews expiring certificates by itself")
        }
        return host.certificate.ends(within: Self.urgencyThreshold, of: now) ? nil : reasonToPostpone(of: host)
    }

    /// Returns a reason to postpone the renewal, or `nil` if there is none.
    private func reasonToPostpone(of host: Host) -> Wait? {
        let offsets = [host.machine.clock?.siteOffset, host.machine.clock?.hubOffset].compactMap(\.self)
        if offsets.contains(where: { $0.magnitude >= Self.toleratedClockOffset }) {
            return Wait(
                .clockSkew, "\(host.name) would issue certificates with a wrong clock",
                on: host.machine.key,
                unblockedBy: "its clock agrees with those of the site and the hub (docs/how-to/set-site-properties.md)")
        }
        if let wait = scope.controlPlaneBudget(now: now).verdict(on: .renewCertificates, of: host.name).wait {
            return wait
        }
        guard let update = scope.updateOfHosts else { return nil }
        return Wait(
            .updateInProgress, "certificates are renewed between updates, not during one", on: update.key,
            unblockedBy: "the update \(update.name) completes, halts or is aborted")
    }

    private func isUnreachable(_ host: Host) -> Bool {
        guard let machine = scope.machine(ofHost: host.name) else { return false }
        let view = MachineView(machine, in: scope)
        guard view.node?.isUnreachable == true else { return scope.isUnreachable(view.host) }
        return view.readinessSince(now: now).map { now - $0 >= Self.gracePeriod } ?? true
    }

    // MARK: Messages

    private func progress(of host: Host) -> Wait {
        Wait(
            .renewingCertificates, "\(host.name) is renewing its Kubernetes certificates", on: host.machine.key,
            since: host.machine.currentTaskStatus?.since,
            unblockedBy: "the agent of \(host.name) finishes its task RenewCertificates")
    }

    private func failure(of host: Host) -> Wait {
        Wait(
            .certificateRenewalFailed, host.failure ?? "\(host.expiryText): it is due again right after its renewal",
            on: host.machine.key,
            since: host.machine.currentTaskStatus?.since,
            unblockedBy:
                "the renewal succeeds; it is retried automatically within a day, or at once when "
                + "spec.certificates.renewAfter of the EdgeCluster is set to the current time")
    }

    /// The condition CertificatesValid, or `nil` while no host has reported when its certificates expire.
    var condition: Condition? {
        guard let earliest = hosts.min(by: { $0.certificate.expires < $1.certificate.expires }) else { return nil }
        func invalid(_ reason: ConditionReason, _ message: String) -> Condition {
            Condition(.certificatesValid, .isFalse, reason: reason, message: message)
        }
        let (certificate, expiry) = (earliest.certificate, earliest.expiryText)
        if certificate.expires <= now {
            let failure = certificate.message.isEmpty ? "" : ", but has failed: \(certificate.message)"
            return invalid(.expired, "\(expiry); its agent renews it automatically\(failure)")
        }
        if let failure = hosts.compactMap(\.failure).first { return invalid(.renewalFailed, failure) }
        if !isAutomatic, certificate.ends(within: Self.renewBefore, of: now) {
            return invalid(
                .renewalNotRequested,
                "\(expiry), and renewal is OnRequest: set spec.certificates.renewAfter of the EdgeCluster")
        }
        return Condition(.certificatesValid, .isTrue, reason: .valid)
    }
}

extension CertificateRenewal {
    /// A host that has reported when its certificates expire.
    struct Host {
        let machine: HostMachine
        /// The certificate that expires first.
        let certificate: HostCertificates
        /// When a user last requested a renewal.
        let request: Timestamp?
        let attempt: RenewalAttempt?

        init?(_ machine: HostMachine, request: Timestamp?) {
            guard machine.role == .controlPlane, machine.hasBootstrapped, !machine.isDeleting,
                let certificate = machine.certificates
            else { return nil }
            self.machine = machine
            self.certificate = certificate
            // A host that joined after the request has newer certificates.
            self.request = request.flatMap { (machine.creationTimestamp ?? $0) <= $0 ? $0 : nil }
            attempt = machine.annotation(Annotation.certificateRenewal).flatMap(RenewalAttempt.init(text:))
        }

        var name: String { machine.hostName }

        /// Whether the host still has the certificates that the last attempt should have replaced.
        private var isUnchangedSinceAttempt: Bool { attempt?.expires == certificate.expires.rfc3339 }

        /// Whether a user has requested a renewal that has not taken place.
        var isRequested: Bool {
            guard let request else { return false }
            return attempt?.request == request.rfc3339 ? isUnchangedSinceAttempt : true
        }

        var isRenewing: Bool { machine.hasCertificateRenewalTask && !machine.isIdle }

        /// Returns the remaining backoff, or `nil` if the next attempt is due. It also applies after a successful
        /// renewal, so that short-lived certificates do not restart the control plane in a loop.
        func backoff(_ now: Timestamp) -> Duration? {
            guard let attempt, attempt.request == request?.rfc3339 else { return nil }
            let backoff = Duration.seconds(60).doubled(attempt.number - 1, upTo: CertificateRenewal.maxDelay)
            return attempt.at.remaining(of: backoff, now: now)
        }

        /// Why an attempt has left the certificates unchanged, or `nil` if none has.
        var failure: String? {
            guard isUnchangedSinceAttempt, !isRenewing, let attempt else { return nil }
            let status = machine.hasCertificateRenewalTask ? machine.currentTaskStatus : nil
            let why =
                switch status {
                // The host has had another task since, such as that of an update.
                case nil: "the log of its agent says why"
                case let status? where status.phase.isFailure: status.message
                default: "they expire no later than before: check the host's clock"
                }
            return "\(name) could not renew its certificates in attempt \(attempt.number): \(why); \(expiryText)"
        }

        var expiryText: String { "\(certificate.name) of \(name) expires at \(certificate.expires.rfc3339)" }
    }
}

extension HostMachine {
    /// Whether the host's current task is to renew its certificates.
    var hasCertificateRenewalTask: Bool { self.task?.type == .renewCertificates }
}
