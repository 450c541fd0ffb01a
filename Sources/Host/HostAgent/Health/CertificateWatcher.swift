import CorbelAPI
import Distributions
import Effects
import HostStateMachine

/// Checks when the host's certificates expire, periodically and after a change.
struct CertificateWatcher: Sendable {
    /// The interval between checks. Each check reads the files again, since a cached result would overwrite the report
    /// of a renewal.
    private static let interval = Duration.seconds(60)

    let effects: HostEffects
    let record: HostRecordFiles

    /// Returns the current state of the certificates; `nil` on a host that belongs to no cluster.
    ///
    /// After an interrupted renewal, `remaining` is zero whatever the expiry dates: kubelet may have lost its
    /// certificate, and the control plane does not start without kubelet.
    func check() async throws -> CertificateCheck? {
        guard let settings = try await record.settings(),
            let distribution = Distributions.named(settings["distribution"]?.stringValue ?? "")
        else { return nil }
        let role = settings["role"]?.stringValue.flatMap(HostPool.Role.init) ?? .worker
        let first = await CertificateReader(files: effects.files).first(of: distribution.certificates(role))
        let now = effects.time.now
        guard try await effects.files.exists(record.renewalMarker) else {
            return first.map { CertificateCheck(first: $0, now: now) }
        }
        let lost = HostCertificates(expires: now, name: distribution.nodeService)
        return CertificateCheck(first: first ?? lost, remaining: .zero)
    }

    /// Runs until it is cancelled.
    func run(_ send: @Sendable (HostEvent) -> Void) async throws {
        while true {
            if let check = try await check() { send(.certificates(check)) }
            try await effects.time.sleep(for: Self.interval)
        }
    }
}
