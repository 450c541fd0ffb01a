import Components
public import CorbelAPI
import Distributions
import Effects
import HostStorage
import KubeClient
import Networking

extension SiteAccess {
    /// Runs a command in a container as the administrator, and returns why it has failed; `nil` if it has succeeded.
    ///
    /// - Throws: `serviceUnavailable` if the API server or the kubelet cannot be reached.
    public func execute(_ command: [String], in pod: ObjectKey, container: String) async throws -> String? {
        let identity = try await kubeconfigs.kubeconfig(at: effects.files.nodeLayout().adminKubeconfig).identity
        // Kubernetes requires one stream. Its text is dropped: it may have secrets, and all viewers see a failure.
        let query = command.map { ("command", $0) } + [("container", container), ("stderr", "true")]
        let parameters = query.map { "\($0)=\(PercentEncoding.encode($1))" }.joined(separator: "&")
        let target = "/api/v1/namespaces/\(pod.namespace)/pods/\(pod.name)/exec?\(parameters)"
        let outcome = Observed<JSONValue?>(nil)
        try await WebSocketClient.connect(
            to: balancer, target: target, subprotocol: "v4.channel.k8s.io", identity: identity
        ) { connection in
            // The first byte of a message is its channel, and 3 is that of the final status.
            for try await message in connection.received where message.first == 3 && message.count > 1 {
                let status = try? JSONValue(parsing: message.dropFirst())
                outcome.change { $0 = status }
            }
        }
        try Task.checkCancellation()
        guard let status = outcome.value else {
            throw StatusError(.serviceUnavailable, "the connection to the pod \(pod.name) was lost")
        }
        return status["status"] == "Success" ? nil : status["message"]?.stringValue ?? "it has failed"
    }
}
