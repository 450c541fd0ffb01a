public import APICore
public import Effects

/// The credential helper that keeps the credentials of a registry for Docker, such as `docker-credential-ecr-login`.
public struct CredentialStore: Sendable {
    /// The name of the program.
    public let program: String
    private let server: String

    /// Returns the helper that Docker's `config.json` names for a registry's host; `nil` if it names none.
    public init?(authFile: JSONValue, registry: String) {
        server = registry == "docker.io" ? "https://index.docker.io/v1/" : registry
        let own = authFile["credHelpers", server] ?? authFile["credHelpers", registry]
        guard let name = (own ?? authFile["credsStore"])?.stringValue, !name.isEmpty else { return nil }
        program = "docker-credential-\(name)"
    }

    /// Returns the credentials; `nil` if the helper has none, or only an identity token.
    ///
    /// - Parameter environment: The user's environment, in which helpers find their keys.
    /// - Throws: `EffectError` if the program cannot run, and `StatusError` if it fails.
    public func credentials(
        with commands: any CommandRunner, environment: [String: String]
    ) async throws -> RegistryCredentials? {
        let result = try await commands.run(
            Command(program, ["get"], environment: environment, input: Array(server.utf8)))
        if !result.isSuccess, String(repairing: result.output).hasPrefix("credentials not found") { return nil }
        // The output may have a password, so the message does not quote it.
        guard result.isSuccess, let json = try? JSONValue(parsing: result.output) else {
            throw StatusError(.internalError, "it has failed; `echo \(server) | \(program) get` shows why")
        }
        guard let user = json["Username"]?.stringValue, let secret = json["Secret"]?.stringValue,
            !secret.isEmpty, user != "<token>"
        else { return nil }
        return RegistryCredentials(username: user, password: secret)
    }
}
