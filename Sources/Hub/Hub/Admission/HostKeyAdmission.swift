import APIServer
import CorbelAPI
import ResourceClient

/// Rejects a user's approval of a key that another host of the project is approved for, or was revoked with.
///
/// `HostKeyClaims` would refuse the machine its second certificate, but only the machine would see why.
struct HostKeyAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeHost.groupKind]
    let client: any ResourceClient

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        let host = EdgeHost(request.object)
        guard !request.isFromHub, request.subresource.isEmpty, let code = Self.approvedCode(of: host),
            code != request.old.flatMap({ Self.approvedCode(of: EdgeHost($0)) })
        else { return request.object }
        let other = try await client.list(EdgeHost.self, namespace: host.namespace, with: .pairingCode, code.digits)
            .first { $0.name != host.name && ($0.isApproved || $0.isRevoked) }
        guard let other else { return request.object }
        let detail =
            other.isRevoked
            ? "is the pairing code of the revoked host \(other.name); install the machine again to give it a new key"
            : "is already approved as the host \(other.name); if that name was a mistake, delete that host first"
        throw request.invalid([.invalid("spec.signingRequestDigest", .string(code.description), detail)])
    }

    private static func approvedCode(of host: EdgeHost) -> PairingCode? {
        host.isApproved ? host.signingRequestDigest.map { PairingCode(ofKey: $0) } : nil
    }
}
