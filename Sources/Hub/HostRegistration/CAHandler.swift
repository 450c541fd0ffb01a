public import APIServer
import CorbelAPI
public import Effects
import HubSync
public import PKI

/// Gives anybody {"ca", "time"}: the CA of the hub's own certificate, and the hub's clock. A host that is being paired
/// compares the CA with a fingerprint that a person has entered.
public struct CAHandler: RequestHandler {
    public static let path: String = HubMessage.caPath

    private let ca: PEM
    private let time: any TimeSource

    public init(ca: PEM, time: any TimeSource) {
        self.ca = ca
        self.time = time
    }

    public func handle(_ request: APIRequest) async -> APIResponse {
        guard request.method == "GET", request.path == Self.path else {
            return .failure(StatusError(.notFound, "the hub's CA is at GET \(Self.path)"))
        }
        let json: JSONValue = ["ca": .string(ca.text), "time": .string(time.now.rfc3339)]
        return .document(.init(body: json.encoded))
    }
}
