import CorbelAPI
import Kubeconfig
import Reports

/// Explains connection failures, with a specific message for each cause.
enum ConnectionDiagnosis {
    /// Returns an explanation if a server cannot be reached or rejects a request; returns other errors unchanged.
    static func diagnose(_ error: any Error, server: String) -> any Error {
        guard let status = error as? StatusError else { return error }
        guard let failure = status.connectionFailure else { return UserFacingError(response: status) }
        let (message, hint) = explanation(of: failure, server: server)
        return UserFacingError.connection(message, hint: hint)
    }

    private static func explanation(
        of failure: StatusError.ConnectionFailure, server: String
    ) -> (message: String, hint: String) {
        switch failure {
        case .refused:
            (
                "\(server) cannot be reached: nothing is listening there",
                "check that `corbel serve` is running, and use the latest kubeconfig that it wrote"
            )
        case .timedOut: ("\(server) does not respond", "check the network and any firewall in between")
        case .unknownHost: ("\(server) cannot be reached: its name cannot be resolved", "check the name and DNS")
        case .untrustedServer:
            (
                "the certificate of \(server) is for another name, or not from the kubeconfig's CA",
                "use the server's current admin.kubeconfig, or add the name with `corbel serve --tls-san`"
            )
        case .expiredCertificate:
            ("\(server) rejected the client certificate: it has expired", KubeconfigLoader.renewalHint)
        case .closed:
            (
                "\(server) closed the connection without responding",
                "if this persists, the server does not accept the client certificate: use its current admin.kubeconfig"
            )
        case .tls(let text):
            (
                "\(server) is reachable, but the TLS handshake failed: \(text)",
                "check that it is a Corbel or Kubernetes server, and that the kubeconfig is for this server"
            )
        case .other(let text):
            (
                "\(server) cannot be reached: \(text)",
                "check that the server is running and that this machine can reach it"
            )
        }
    }
}
