public import APIServer
import CorbelAPI
public import Effects
import HubSync
public import PKI

/// Gives anybody {"ca", "time"}: the CA of the hub's own certificate, and the hub's clock. A host that is being paired
/// compares the CA with a fingerprint that a person has entered. With `?nonce=`, the response is also a `SignedTime`.
/// With `?announcements=1`, it has the hub's `KeyAnnouncement`s. With `?names=1`, it has the names
/// in the hub's own certificate.
public struct CAHandler: RequestHandler {
    public static let path: String = HubMessage.caPath

    private let ca: CertificateAuthority
    private let revisionSigner: Signer
    private let announcements: [KeyAnnouncement]
    private let time: any TimeSource
    private let names: @Sendable () async throws -> [String]

    public init(
        ca: CertificateAuthority, revisionSigner: Signer, announcements: [KeyAnnouncement] = [], time: any TimeSource,
        names: @escaping @Sendable () async throws -> [String]
    ) {
        self.names = names
        self.announcements = announcements
        self.ca = ca
        self.revisionSigner = revisionSigner
        self.time = time
    }

    public func handle(_ request: APIRequest) async -> APIResponse {
        guard request.method == "GET", request.path == Self.path else {
            return .failure(StatusError(.notFound, "the hub's CA is at GET \(Self.path)"))
        }
        var json: JSONValue = ["time": .string(time.now.rfc3339)]
        if let nonce = request.parameter("nonce") {
            do {
                json = try SignedTime.statement(of: time.now, nonce: nonce, ca: ca, revisionSigner: revisionSigner)
            } catch {
                return .failure(error)
            }
        }
        json["ca"] = .string(ca.certificate.text)
        if request.parameter("announcements") != nil { json["announcements"] = .array(announcements.map(\.json)) }
        if request.parameter("names") != nil { json["names"] = (try? await names()).map { JSONValue($0) } }
        return .document(.init(body: json.encoded))
    }
}
