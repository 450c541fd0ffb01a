import CorbelAPI

/// The host's own renewal of certificates that no task has renewed. Once they have expired, the site has no API server
/// through which a task could arrive.
///
/// The host's clock, which may be wrong, decides whether a certificate is about to expire. An unnecessary renewal is
/// harmless, and one that changes nothing is retried with growing backoff.
extension HostStateMachine {
    /// The certificates as seen in this run of the agent.
    struct CertificateTracker: Sendable {
        /// The last check of the certificates, and the uptime at which it took place.
        private(set) var lastCheck: (check: CertificateCheck, at: Duration)?
        var retry = Retry()

        mutating func record(_ check: CertificateCheck, at uptime: Duration) { lastCheck = (check, uptime) }

        func isDue(within margin: Duration, at uptime: Duration) -> Bool {
            guard let lastCheck, !retry.isWaiting(at: uptime) else { return false }
            return lastCheck.check.remaining - (uptime - lastCheck.at) <= margin
        }

        var reported: HostCertificates? {
            var reported = lastCheck?.check.first
            if retry.attempts > 0 { reported?.message = retry.message }
            return reported
        }
    }

    /// Returns the renewal that is due, whatever the current task; `nil` if none is.
    func dueRenewal() -> HostAction.Operation? {
        guard let world, certificates.isDue(within: configuration.renewBefore, at: moment.uptime),
            let state = member(world), !state.kubernetesVersion.isEmpty, !isRenewing
        else { return nil }
        return .renewCertificates(state, within: configuration.renewBefore)
    }

    /// Returns the state that the host runs as a cluster member. A bootstrapping host counts as a member during
    /// validation, and as soon as it has a datastore member: even while it waits to undo its join, the other members
    /// may need its vote.
    private func member(_ world: World) -> HostState? {
        let running = runningState(world)
        guard running?.kubernetesVersion.isEmpty ?? true, let current = record.current,
            current.task.type == .bootstrap,
            current.step == .validating || world.hasDatastoreMember && current.step != .returning
        else { return running }
        return current.task.target ?? running
    }

    /// Whether the current task is itself about to renew the certificates.
    private var isRenewing: Bool {
        record.current.map { $0.task.type == .renewCertificates && $0.step == .applying } ?? false
    }

    mutating func renewed() {
        certificates.retry.until = nil
        guard certificates.isDue(within: configuration.renewBefore, at: moment.uptime) else {
            certificates.retry = Retry()
            return
        }
        renewalFailed("renewal did not extend the expiry; check the host's clock and the expiry of the CA")
    }

    /// - Parameter isSiteUnavailable: Keeps the backoff short, so that a worker retries soon after the site is back.
    mutating func renewalFailed(_ message: String, isSiteUnavailable: Bool = false) {
        certificates.retry.attempts += 1
        certificates.retry.message = message
        let longest = isSiteUnavailable ? configuration.longestBackoff : configuration.longestRenewalBackoff
        let delay = configuration.firstRenewalBackoff.doubled(certificates.retry.attempts - 1, upTo: longest)
        certificates.retry.until = moment.uptime + delay
    }
}
