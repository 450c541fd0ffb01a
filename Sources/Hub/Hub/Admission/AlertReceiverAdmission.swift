import APIMachinery
import APIServer
import Alerts
import CorbelAPI
import ResourceClient

/// Validates AlertReceivers, limits their number, and lets only those who may read a Secret choose where it is sent.
struct AlertReceiverAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [AlertReceiver.groupKind]
    let client: any ResourceClient
    let authorizer: any Authorizer

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        guard request.old?.spec != request.object.spec else { return request.object }
        let receiver = AlertReceiver(request.object)
        guard receiver.validationErrors.isEmpty else { throw request.invalid(receiver.validationErrors) }
        if let name = receiver.secretName {
            try await authorizer.require(request.user, mayReadSecret: name, in: receiver.namespace)
        }
        guard request.old == nil else { return request.object }
        let others = try await client.list(AlertReceiver.self, namespace: receiver.namespace)
        guard others.count < AlertReceiver.limit else {
            let detail = "a project can have at most \(AlertReceiver.limit) receivers; delete one first"
            throw request.invalid([.forbidden("metadata.namespace", detail)])
        }
        return request.object
    }
}
