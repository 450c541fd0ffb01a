import Accounts
import ArgumentParser
import CorbelAPI
import Effects
import Networking
import Reports
import YAML

/// `corbel login`.
struct Login: TerminalCommand {
    static let configuration = CommandConfiguration(
        abstract: "Sign in to a hub with a password, and write a kubeconfig.",
        discussion: """
            The password is read from a prompt or from standard input, and so is the one-time code of a second \
            factor, on the next line. The kubeconfig has the token of a session, \
            which ends after 12 hours, or after 2 hours without a request. For programs, use `corbel api-key create`.

              corbel login https://hub.example.com:7443 --user ada --ca ca.pem
              export KUBECONFIG=~/.kube/corbel
            """)

    @Argument(help: "The hub's address: https://HOST:PORT.")
    var url: String

    @Option(help: "Your user name.")
    var user: String

    @Option(help: "Your tenant.")
    var tenant = TenantName.default.rawValue

    @Option(help: "The project for commands that name none.")
    var project: String?

    @Option(
        name: .customLong("ca"),
        help: ArgumentHelp(
            "The hub's CA, pki/ca.pem in its data directory. (default: the system's CAs)", valueName: "file"),
        completion: .file())
    var caFile: String?

    @Option(
        help: ArgumentHelp("The kubeconfig to create or replace. (default: ~/.kube/corbel)", valueName: "file"),
        completion: .file())
    var out: String?

    @Option(name: [.short, .long], help: "The output format.")
    var output = OutputFormat.table

    private var server: String { url.hasSuffix("/") ? String(url.dropLast()) : url }

    func validate() throws {
        let host = server.dropFirst("https://".count)
        guard server.hasPrefix("https://"), !host.isEmpty, !host.contains(where: { "/?#@".contains($0) }) else {
            throw ValidationError("the hub's address must have the form https://HOST:PORT")
        }
    }

    func run(in context: CommandContext) async throws -> Int32 {
        let path = try await path(in: context)
        var caBundle: [UInt8] = []
        if let caFile { caBundle = try await context.files.read(context.absolute(caFile), limit: 1 << 20) }
        // With an empty bundle, the client would trust the system's CAs.
        if let caFile, caBundle.isEmpty { throw UserFacingError("--ca: \(caFile) is empty") }
        let session = try await signIn(trusting: caBundle, in: context)
        try await context.files.writeDurably(path, Array(kubeconfig(session, caBundle).yamlText.utf8), mode: 0o600)
        context.progress.event("signed in until \(session.expires.rfc3339) at the latest; to use the session, run:")
        let json: JSONValue = [
            "kubeconfig": .string(path), "session": .string(session.name), "expires": .string(session.expires.rfc3339),
        ]
        context.terminal.writeResult(output.render(json, text: "export KUBECONFIG=\(path)\n"))
        return 0
    }

    private func path(in context: CommandContext) async throws -> String {
        if let out { return context.absolute(out) }
        guard let home = context.environment["HOME"] else {
            throw UserFacingError("$HOME is not set", hint: "pass --out")
        }
        if try await !context.files.exists(home + "/.kube") {
            try await context.files.makeDirectory(home + "/.kube", mode: 0o700)
        }
        return home + "/.kube/corbel"
    }

    private func signIn(trusting caBundle: [UInt8], in context: CommandContext) async throws -> IssuedToken {
        let lines = try await context.readPasswords(["Password"], extraLines: 1)
        do {
            return try await TLSHTTPClient(ClientIdentity(caBundle: caBundle)).use { http in
                let accounts = AccountClient(server: server, http: http, tenant: TenantName(tenant))
                do {
                    return try await accounts.signIn(user, password: lines[0], code: lines.dropFirst().first ?? "")
                } catch let error as StatusError where error.needsOneTimeCode && context.terminal.isInteractive {
                    let code = try await context.readPasswords(["One-time code"])[0]
                    return try await accounts.signIn(user, password: lines[0], code: code)
                } catch let error as StatusError where context.terminal.isInteractive {
                    guard let key = error.proposedSecondFactor else { throw error }
                    context.progress.event("you need a second factor; enter this key in an authenticator app: \(key)")
                    let code = try await context.readPasswords(["One-time code"])[0]
                    return try await accounts.signIn(user, password: lines[0], code: code, newKey: key)
                }
            }
        } catch let error as StatusError {
            if error.connectionFailure == .untrustedServer {
                throw UserFacingError(
                    "the certificate of \(server) is for another name, or not from a trusted CA",
                    hint: "pass the hub's CA with --ca; its administrator finds it in pki/ca.pem")
            }
            if error.needsOneTimeCode, !context.terminal.isInteractive {
                throw UserFacingError(error.message, hint: "the code is the second line of standard input")
            }
            if error.reason == .unauthorized, TenantName(tenant) == .default {
                throw UserFacingError(error.message, hint: "if your tenant is not `default`, pass --tenant")
            }
            guard error.connectionFailure != nil else { throw UserFacingError(error.message) }
            throw ConnectionDiagnosis.diagnose(error, server: server)
        }
    }

    private func kubeconfig(_ session: IssuedToken, _ caBundle: [UInt8]) -> JSONValue {
        let namespace = TenantName(tenant).namespace(ofProject: project ?? Tenant.firstProject)
        return session.kubeconfig(server: server, caBundle: caBundle, user: user, namespace: namespace)
    }
}
