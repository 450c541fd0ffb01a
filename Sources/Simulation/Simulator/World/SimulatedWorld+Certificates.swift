import CorbelAPI
import HostStateMachine

/// Kubernetes certificates: those that kubeadm issues for a control-plane host, which expire unless they are
/// renewed, and each kubelet's own, which kubelet renews itself as long as it can reach an API server.
extension SimulatedWorld {
    private static let lifetime = Duration.seconds(365 * 86_400)
    /// With this much validity left, a kubelet rotates its certificate.
    private static let kubeletReserve = Duration.seconds(60 * 86_400)
    /// With less validity left, the kubelet's own rotation has failed, so a renewal replaces its certificate too.
    private static let minimumKubeletValidity = Duration.seconds(30 * 86_400)
    /// To save time, simulated agents poll their certificates only with less validity left than this.
    static let expiryMargin = Duration.seconds(86_400)

    /// Whether clients accept the certificates of the host's control-plane components.
    func certificatesAreValid(on host: Int) -> Bool { now < machines[host].disk.certificatesExpiry }

    /// Whether API servers accept the certificate of the host's kubelet.
    func kubeletCertificateIsValid(_ host: Int) -> Bool { now < machines[host].disk.kubeletCertificateExpiry }

    mutating func issueCertificates(of host: Int) {
        machines[host].disk.kubeletCertificateExpiry = now + Self.lifetime
        machines[host].disk.certificatesExpiry = now + Self.lifetime
    }

    mutating func shortenCertificates(of host: Int, to validity: Duration) {
        guard machines[host].disk.isMember else { return }
        log("certificates of \(machines[host].name) expire in \(validity.goNotation)")
        machines[host].disk.kubeletCertificateExpiry = now + validity
        if machines[host].disk.hasDatastoreMember { machines[host].disk.certificatesExpiry = now + validity }
        if let check = certificates(of: host) { feed(host, .certificates(check)) }
    }

    mutating func rotateKubeletCertificate(of host: Int) {
        guard machines[host].disk.kubeletCertificateExpiry < now + Self.kubeletReserve else { return }
        log("the kubelet of \(machines[host].name) renews its certificate")
        machines[host].disk.kubeletCertificateExpiry = now + Self.lifetime
    }

    // MARK: Checks and renewals

    /// Returns the result of an agent's check; `nil` on a host that belongs to no cluster.
    func certificates(of host: Int) -> CertificateCheck? {
        let disk = machines[host].disk
        guard disk.isMember else { return nil }
        var first = HostCertificates(expires: disk.kubeletCertificateExpiry, name: "kubelet")
        if disk.hasDatastoreMember, disk.certificatesExpiry <= first.expires {
            first = HostCertificates(expires: disk.certificatesExpiry, name: "apiserver")
        }
        return CertificateCheck(first: first, now: wallClock(of: host))
    }

    func certificates(after operation: HostAction.Operation, on host: Int) -> CertificateCheck? {
        switch operation {
        case .runSteps, .renewCertificates: certificates(of: host)
        default: nil
        }
    }

    mutating func watchCertificates(of host: Int) {
        guard firstExpiry(on: host) < now + Self.expiryMargin, let check = certificates(of: host) else { return }
        feed(host, .certificates(check))
    }

    /// Returns the earlier of the expiry on disk and the expiry last reported, so that the next check also notices a
    /// renewal that took effect but returned an error.
    private func firstExpiry(on host: Int) -> Timestamp {
        let expiry = min(machines[host].disk.certificatesExpiry, machines[host].disk.kubeletCertificateExpiry)
        return min(expiry, machines[host].agent.report?.certificates?.expires ?? expiry)
    }

    /// Returns why a host cannot renew now. A worker has no CA, and needs the API server.
    func renewalBlocker(on host: Int) -> HostFailure? {
        if machines[host].disk.hasDatastoreMember || canReachSite(host) { return nil }
        return HostFailure(.unavailable, "the site's API server is unreachable")
    }

    /// Renews certificates. The new ones expire after a year, by the host's clock.
    mutating func renewCertificates(of host: Int, within time: Duration?) {
        if let time, let check = certificates(of: host), check.remaining > time { return }
        observe(.renews(host: host))
        log("\(machines[host].name) renews its certificates")
        let end = wallClock(of: host) + Self.lifetime
        if machines[host].disk.hasDatastoreMember { machines[host].disk.certificatesExpiry = end }
        if machines[host].disk.kubeletCertificateExpiry < now + Self.minimumKubeletValidity {
            machines[host].disk.kubeletCertificateExpiry = end
        }
    }
}
