import CorbelAPI
import PKI
import Planning

extension HubComponents {
    /// Returns what a move from or to a project needs to know about this hub.
    func description(for project: String) async throws -> HubDescription {
        let configuration = environment.configuration
        var hub = HubAssignment()
        hub.url = try await identity.externalURL(port: configuration.port)
        hub.ca = keys.ca.certificate.text
        hub.hostCA = keys.hostCA.certificate.text
        hub.revisionKey = try keys.revisionSigner.verifier.pem.text
        return HubDescription(
            hub: hub, version: configuration.version, ownHost: configuration.ownHost,
            fingerprintKey: resolver.fingerprintKey(of: project))
    }
}
