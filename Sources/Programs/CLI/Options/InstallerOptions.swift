import ArgumentParser
import Bundles
import CloudConfig
import ContentStore
import CorbelAPI
import HostRegistration
import KubeClient
import Operations
import PKI
import Planning
import RegistryClient
import Reports

/// Which installer machines get, and how they find the hub.
struct InstallerOptions: ParsableArguments, Sendable {
    @Option(help: ArgumentHelp("The stored installer. (default: the newest)", valueName: "name"))
    var installer: String?

    @Option(
        name: .customLong("hub-url"),
        help: ArgumentHelp("The hub's URL, as hosts reach it. (default: that of the kubeconfig)", valueName: "url"))
    var hubURL: String?

    /// Returns a site's settings with the hub's address, its CA and a token.
    func userData(_ settings: JSONValue, token: RegistrationSecret, at connection: Connection) async throws -> JSONValue
    {
        let hub: JSONValue = [
            "url": .string(try await url(of: connection)), "ca": .string(try await connection.hubCA()),
            "token": .string(token.text),
        ]
        let userData = HostUserData.merging(
            settings, over: ["corbel": ["project": .string(connection.namespace), "hub": hub]])
        let problems = HostUserData.check(userData).problems.map(\.description)
        guard problems.isEmpty else {
            throw UserFacingError("the site's settings are invalid", problems: problems, hint: "correct the options")
        }
        return userData
    }

    func chosen(at connection: Connection, _ context: CommandContext) async throws -> StoredInstaller {
        let all = try await connection.trustedInstallers(context)
        if let found = all.first(where: { installer == nil || $0.name == installer }) { return found }
        throw UserFacingError(
            "the project \(connection.namespace) has no installer" + (installer.map { " \($0)" } ?? ""),
            hint: all.isEmpty ? "`corbel init` creates one" : "it has \(all.map(\.name).joined(separator: ", "))")
    }

    private func url(of connection: Connection) async throws -> String {
        let url = hubURL ?? connection.server
        // The check of the user data reports a URL that is not one.
        guard let host = ServerURL(url)?.host.lowercased() else { return url }
        func isRemote(_ name: String) -> Bool {
            !["localhost", "::1", "0.0.0.0", "::"].contains(name) && !name.hasPrefix("127.")
        }
        guard isRemote(host) else {
            throw UserFacingError(
                "hosts cannot reach the hub at \(url)",
                hint:
                    "start the hub with --listen 0.0.0.0:7443 --tls-san NAME, and pass --hub-url https://NAME:7443")
        }
        let names = try await connection.client.document(CAHandler.path + "?names=1")["names"]?.stringList ?? []
        let wildcard = "*" + String(host.drop { $0 != "." })
        guard names.contains(where: { [host, wildcard].contains($0.lowercased()) }) else {
            let others = Set(names.filter(isRemote)).sorted().joined(separator: " or ")
            throw UserFacingError(
                "hosts would not trust the hub as \(host), because that name is not in the hub's certificate",
                hint: "restart the hub with `--tls-san \(host)`"
                    + (others.isEmpty ? "" : ", or use \(others) in --hub-url"))
        }
        return url
    }
}

extension Connection {
    /// Returns the project's image keys.
    ///
    /// - Throws: `UserFacingError` if the project would ignore an installer of this signer.
    func imageKeys(including signer: Signer?) async throws -> [String] {
        let keys = try await client.imageKeys(of: namespace)
        if try keys.isEmpty || keys.contains(signer?.verifier.pem.text ?? "") { return keys }
        throw UserFacingError(
            "the project \(namespace) uses only installers that one of its image keys has signed",
            hint: "pass such a key with --key")
    }

    /// Returns the installers that the project may use, the highest version first, and warns about the others.
    func trustedInstallers(_ context: CommandContext) async throws -> [StoredInstaller] {
        let keys = try await client.imageKeys(of: namespace)
        let all = try await registry.installers(of: namespace)
        for installer in all where !installer.isTrusted(by: keys) {
            context.progress.event(
                "warning: ignoring \(installer.name), which no image key of \(namespace) has signed; "
                    + "see `corbel installer sign --help`")
        }
        return all.filter { $0.isTrusted(by: keys) }
    }
}
