import CorbelAPI
import Effects
import PKI
import Reports

/// A kubeconfig's `exec` credential plugin, such as kubelogin. `provideClusterInfo` is not supported.
struct CredentialPlugin: Hashable {
    /// The supported API versions of `ExecCredential`. They do not differ in the fields that are used here.
    private static let versions = ["client.authentication.k8s.io/v1", "client.authentication.k8s.io/v1beta1"]
    /// How long a plugin may take. Its user may have to sign in first.
    private static let timeout = Duration.seconds(600)

    /// The name of the program, or its path. A relative path starts at the directory of the kubeconfig.
    let program: String
    /// Whether `interactiveMode` is `Always`.
    let needsTerminal: Bool
    /// How to install the program; may be empty.
    let installHint: String
    private let version: String
    private let arguments: [String]
    private let environment: [String: String]

    /// - Throws: ``UserFacingError`` if there is no command, or if the version of the protocol is not supported.
    init(json: JSONValue, of user: String) throws {
        program = json["command"]?.stringValue ?? ""
        version = json["apiVersion"]?.stringValue ?? ""
        guard !program.isEmpty, Self.versions.contains(version) else {
            throw UserFacingError(
                "the kubeconfig's user \"\(user)\" has an exec plugin with the command \"\(program)\" and the "
                    + "apiVersion \"\(version)\"",
                hint: "name a command, and the apiVersion \(Self.versions.joined(separator: " or "))")
        }
        needsTerminal = json["interactiveMode"] == "Always"
        installHint = json["installHint"]?.stringValue ?? ""
        arguments = json["args"]?.stringList ?? []
        let variables = (json["env"]?.arrayValue ?? []).map {
            ($0["name"]?.stringValue ?? "", $0["value"]?.stringValue ?? "")
        }
        environment = Dictionary(variables) { $1 }
    }

    /// Returns the command that runs the plugin. A plugin inherits the environment of this process.
    ///
    /// - Parameter path: The name of the program, or its absolute path.
    func command(_ path: String, for loader: KubeconfigLoader) -> Command {
        let info: JSONValue = [
            "apiVersion": .string(version), "kind": "ExecCredential",
            "spec": ["interactive": .bool(loader.isInteractive)],
        ]
        var variables = loader.environment.merging(environment) { $1 }
        variables["KUBERNETES_EXEC_INFO"] = info.encodedText
        return Command(
            path, arguments, environment: variables, workingDirectory: loader.directory, timeout: Self.timeout)
    }

    /// Reads the credentials that the plugin has printed; `nil` if there are none.
    func credentials(in output: [UInt8]) -> Credentials? {
        guard let json = try? JSONValue(parsing: output), json["apiVersion"] == .string(version) else { return nil }
        func text(_ field: String) -> String { json["status", field]?.stringValue ?? "" }
        var credentials = Credentials(
            token: text("token").isEmpty ? nil : text("token"), certificate: Array(text("clientCertificateData").utf8),
            privateKey: Array(text("clientKeyData").utf8), expiry: Timestamp(rfc3339: text("expirationTimestamp")))
        // `expirationTimestamp` is optional, and may be later than the expiry of the certificate.
        let end = (try? credentials.certificateInfo())?.validity.notAfter
        credentials.expiry = [credentials.expiry, end].compactMap(\.self).min()
        let isPair = credentials.certificate.isEmpty == credentials.privateKey.isEmpty
        return isPair && (credentials.token != nil || !credentials.certificate.isEmpty) ? credentials : nil
    }
}
