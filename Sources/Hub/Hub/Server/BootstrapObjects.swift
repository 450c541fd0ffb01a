import CorbelAPI
import ResourceClient

/// The objects that exist from the start: the namespaces `default` and `kube-system`.
struct BootstrapObjects: Sendable {
    let client: any ResourceClient

    func create() async throws {
        for name in ["default", "kube-system"] {
            do {
                _ = try await client.create(Namespace(name: name), by: "corbel")
            } catch let error as StatusError where error.reason == .alreadyExists {
                continue
            }
        }
    }
}
