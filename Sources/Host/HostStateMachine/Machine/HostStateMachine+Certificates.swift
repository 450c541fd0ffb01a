import CorbelAPI

/// Renewal of certificates by the host itself if no task has renewed them. A site whose certificates have expired has
/// no API server left to ask for the renewal.
///
/// The host's clock, which may be wrong, decides whether a certificate is about to expire. An unnecessary renewal is
/// harmless, and one that changes nothing is retried with growing backoff.
extension HostStateMachine {
    /// The certificates as seen in this run of the agent.
    struct CertificateTracker: Sendable {
        /// The last check of the certificates, and the uptime at which it took place.
        private(set) var seen: (check: CertificateCheck, at: Duration)?
        var retry = Retry()

        mutating func take(_ check: CertificateCheck, at uptime: Duration) { seen = (check, uptime) }

        func isDue(within reserve: Duration, at uptime: Duration) -> Bool {
            guard let seen, !retry.isWaiting(at: uptime) else { return false }
            return seen.check.remaining - (uptime - seen.at) <= reserve
        }

        var told: HostCertificates? {
            var told = seen?.check.first
            if retry.attempts > 0 { told?.message = retry.message }
            return told
        }
    }

    /// Returns the renewal that is due, whatever the current task; `nil` if none is.
    func dueRenewal() -> HostAction.Operation? {
        guard let world, certificates.isDue(within: configuration.certificateReserve, at: moment.uptime),
            let state = member(world), !state.kubernetesVersion.isEmpty, !isRenewing
        else { return nil }
        return .renewCertificates(state, within: configuration.certificateReserve)
    }

    /// Returns the state that the host runs as a cluster member. A host that is being validated after its bootstrap
    /// already counts as a member. So does one with an etcd member, even if it is to undo its join: while it waits for
    /// etcd to allow that, the others may need its vote.
    private func member(_ world: World) -> HostState? {
        let running = runningState(world)
        guard running?.kubernetesVersion.isEmpty ?? true, let current = record.current,
            current.task.type == .bootstrap,
            current.step == .validating || world.hasEtcdMember && current.step != .returning
        else { return running }
        return current.task.target ?? running
    }

    /// Whether the current task is itself about to renew the certificates.
    private var isRenewing: Bool {
        record.current.map { $0.task.type == .renewCertificates && $0.step == .applying } ?? false
    }

    mutating func renewed() {
        certificates.retry.until = nil
        guard certificates.isDue(within: configuration.certificateReserve, at: moment.uptime) else {
            certificates.retry = Retry()
            return
        }
        renewalFailed("they expire no later than before: check the host's clock and the expiry of its authority")
    }

    /// - Parameter isHarmless: Whether nothing was done because the site did not answer. The backoff then stays
    ///   short, so that a worker retries soon after the site is back.
    mutating func renewalFailed(_ message: String, isHarmless: Bool = false) {
        certificates.retry.attempts += 1
        certificates.retry.message = message
        let doublings = min(certificates.retry.attempts - 1, 20)
        let longest = isHarmless ? configuration.longestBackoff : configuration.longestRenewalBackoff
        certificates.retry.until = moment.uptime + min(configuration.firstRenewalBackoff * (1 << doublings), longest)
    }
}
