import CloudConfig
public import CorbelAPI
public import Effects

/// What the console needs to make the user data of a site.
public struct HostMedia: Sendable {
    let hubURL: @Sendable () async throws -> String
    let names: @Sendable () async throws -> [String]
    let ca: String
    let userDataISO: @Sendable (JSONValue) async throws -> [UInt8]
    let commands: any CommandRunner

    /// - Parameters:
    ///   - hubURL: Returns the URL that the form proposes; empty if the hub cannot tell.
    ///   - names: Returns the names and addresses in the certificate that hosts trust.
    ///   - ca: The CA with which hosts verify the hub, in PEM format.
    ///   - userDataISO: Returns a `cidata` volume with a document. Throws `EffectError.notFound` without `xorriso`.
    public init(
        hubURL: @escaping @Sendable () async throws -> String, names: @escaping @Sendable () async throws -> [String],
        ca: String, commands: any CommandRunner, userDataISO: @escaping @Sendable (JSONValue) async throws -> [UInt8]
    ) {
        self.hubURL = hubURL
        self.names = names
        self.ca = ca
        self.commands = commands
        self.userDataISO = userDataISO
    }

    /// Returns the hash of a password for a host's account.
    func hash(_ password: String) async throws -> String {
        let result = try await commands.run(Command("openssl", LocalLogin.hashArguments, input: Array(password.utf8)))
        guard result.isSuccess else { throw StatusError(.internalError, "openssl has failed: \(result.failureReason)") }
        return String(repairing: result.output)
    }
}
