import Components
import CorbelAPI
import Distributions
import Effects
import HostStateMachine
import HostStorage

/// Checks when the host's certificates expire.
struct CertificateChecker: Sendable {
    let effects: HostEffects
    let record: StateStore

    /// Returns the current state of the certificates; `nil` on a host that belongs to no cluster.
    ///
    /// After an interrupted renewal, `remaining` is zero whatever the expiry dates: kubelet may have lost its
    /// certificate, and the control plane does not start without kubelet. The same goes for a certificate that is not
    /// valid yet, because it was issued before a clock that was ahead has been corrected, and for one
    /// that is damaged.
    func check() async throws -> CertificateCheck? {
        guard let settings = try await record.settings()?.last,
            let distribution = Distributions.named(settings.distribution)
        else { return nil }
        let role = settings.role ?? .worker
        let (reader, certificates) = (CertificateReader(files: effects.files), distribution.certificates(role))
        let first = await reader.first(of: certificates)
        let now = effects.time.now
        let isPremature = await reader.startsAny(of: certificates, after: now + .seconds(600))
        let isDamaged = try await !damaged(among: certificates, of: distribution).isEmpty
        guard try await effects.files.exists(record.renewalMarker) || isPremature || isDamaged else {
            return first.map { CertificateCheck(first: $0, now: now) }
        }
        let lost = HostCertificates(expires: now, name: distribution.nodeService)
        return CertificateCheck(first: first ?? lost, remaining: .zero)
    }

    /// Returns the damaged certificates that the distribution can create again.
    func damaged(
        among certificates: [NodeCertificate], of distribution: any KubernetesDistribution
    ) async throws -> [NodeCertificate] {
        var found: [NodeCertificate] = []
        for certificate in certificates where distribution.regenerate(certificate) != nil {
            if try await CertificateReader(files: effects.files).isDamaged(certificate) { found.append(certificate) }
        }
        return found
    }
}

/// Tells the state machine when the host's certificates expire.
struct CertificateReporter: Component {
    let name = "certificate check"
    /// Each pass reads the files again, since a cached result would overwrite the report of a renewal.
    let interval: Duration? = .seconds(60)
    let checker: CertificateChecker
    let send: @Sendable (HostEvent) -> Void

    func reconcile() async throws { if let check = try await checker.check() { send(.certificates(check)) } }
}
