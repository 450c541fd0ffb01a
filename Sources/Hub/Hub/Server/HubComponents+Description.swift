import CorbelAPI
import HubStorage
import Operations
import PKI

extension HubComponents {
    /// Returns what a host needs to reach and trust this hub.
    func assignment() async throws -> HubAssignment {
        var hub = HubAssignment()
        hub.url = try await identity.externalURL(port: environment.configuration.port)
        hub.ca = keys.cas.map(\.certificate.text).joined()
        hub.hostCA = keys.hostCA.certificate.text
        hub.revisionKey = try keys.revisionSigner.verifier.pem.text
        return hub
    }

    /// Returns what a move from or to a project needs to know about this hub.
    func description(for project: String) async throws -> HubDescription {
        let configuration = environment.configuration
        let hub = try await assignment()
        return HubDescription(
            hub: hub, version: configuration.version, ownHost: configuration.ownHost,
            fingerprintKey: resolver.fingerprintKey(of: project))
    }
}
