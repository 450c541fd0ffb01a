import APIMachinery
import CorbelAPI

/// Explains connection failures, with a specific message for each cause.
enum ConnectionDiagnosis {
    /// Returns an explanation if a server cannot be reached or refuses a request; returns other errors unchanged.
    static func diagnose(_ error: any Error, server: String) -> any Error {
        guard let status = error as? StatusError else { return error }
        guard let failure = status.connectionFailure else { return CommandFailure(answer: status) }
        let (message, hint) = sentences(failure, server: server)
        return CommandFailure.connection(message, hint: hint)
    }

    private static func sentences(
        _ failure: StatusError.ConnectionFailure, server: String
    ) -> (message: String, hint: String) {
        switch failure {
        case .refused:
            (
                "\(server) cannot be reached: nothing is listening there",
                "check that `corbel serve` is running, and use the latest kubeconfig that it wrote"
            )
        case .timedOut: ("\(server) does not answer", "check the network and any firewall in between")
        case .unknownHost: ("\(server) cannot be reached: its name cannot be resolved", "check the name and DNS")
        case .untrustedServer:
            (
                "the certificate of \(server) is for another name, or not from the kubeconfig's certificate authority",
                "use the server's current admin.kubeconfig, or add the name with `corbel serve --tls-san`"
            )
        case .expiredCertificate: ("\(server) rejected the client certificate: it has expired", renewalHint)
        case .closed:
            (
                "\(server) closed the connection without answering",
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

    /// Where to get a kubeconfig with another certificate.
    static let renewalHint =
        "restart `corbel serve`, which writes a new admin.kubeconfig; for a site, run `corbel kubeconfig`"

    /// Returns the problem with a client certificate that has expired, before anything is sent.
    static func problem(ofCertificateUntil end: Timestamp, context: String, now: Timestamp) -> CommandFailure? {
        guard end < now else { return nil }
        let age = HumanDuration.text(now - end)
        return .connection(
            "the client certificate of the context \"\(context)\" expired \(age) ago, at \(end)",
            hint: renewalHint)
    }
}
