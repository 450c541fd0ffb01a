import ArgumentParser
import CloudConfig
import CorbelAPI
import Effects
import EffectsLinux
import ImageBuilder
import Reports

/// The settings of a site or a machine that an installer can carry.
struct SiteOptions: ParsableArguments, Sendable {
    @Option(help: ArgumentHelp("Prompt for the password of this administrator of the local UI.", valueName: "user"))
    var login: String?

    @Option(
        name: .customLong("ssh-key"),
        help: ArgumentHelp("A file with public keys that may log in as root.", valueName: "file"), completion: .file())
    var sshKey: String?

    @Option(help: ArgumentHelp("The HTTP proxy through which hosts reach the hub.", valueName: "url"))
    var proxy: String?

    @Option(help: ArgumentHelp("The interface of --address, such as eno1.", valueName: "name"))
    var interface: String?

    @Option(help: ArgumentHelp("A static address for one machine. (default: DHCP)", valueName: "address/prefix"))
    var address: String?

    @Option(help: ArgumentHelp("The gateway of --address.", valueName: "address"))
    var gateway: String?

    @Option(name: .customLong("nameserver"), help: ArgumentHelp("A DNS server. May be repeated.", valueName: "address"))
    var nameservers: [String] = []

    @Flag(
        name: .customLong("encrypt"),
        help: "Encrypt each host's data with its TPM 2.0. Without Secure Boot, that protects only a removed disk.")
    var encrypts = false

    @Option(
        name: .customLong("user-data"),
        help: ArgumentHelp("A cloud-config with further settings, which take precedence.", valueName: "file"),
        completion: .file())
    var userDataFile: String?

    func validate() throws {
        guard (interface == nil) == (address == nil), gateway == nil || address != nil else {
            throw ValidationError("a static address needs both --interface and --address")
        }
    }

    /// Returns the settings as user data. Only those of `--user-data` are validated yet.
    func userData(in context: CommandContext) async throws -> JSONValue {
        var document: JSONValue = [:]
        if let proxy { document["corbel", "site", "proxy", "httpProxy"] = .string(proxy) }
        if !nameservers.isEmpty { document["corbel", "site", "nameservers"] = JSONValue(nameservers) }
        if let interface, let address {
            var entry: JSONValue = ["name": .string(interface), "addresses": [.string(address)]]
            entry["gateway"] = gateway.map { .string($0) }
            document["corbel", "site", "interfaces"] = [entry]
        }
        if let userDataFile {
            let own = try await context.userData(userDataFile)
            let registration = try HostUserData(own).registration
            guard [registration.hubURL, registration.ca, registration.token].allSatisfy({ $0 == nil }),
                own["corbel", "project"] == nil, !registration.isLocal
            else {
                throw UserFacingError(
                    "--user-data: \(userDataFile) names a hub, a token or a project",
                    hint: "remove those keys, because this command adds them")
            }
            document = HostUserData.merging(own, over: document)
        }
        if encrypts {
            document["install", "encrypted_partitions"] = ["CORBEL_DATA"]
            context.progress.event(
                "without Secure Boot, --encrypt protects a removed disk, but not a stolen machine; "
                    + "`corbel host recovery-key` opens a host whose TPM has changed")
        }
        if let sshKey {
            let lines = try await context.text(ofFile: sshKey).split(whereSeparator: \.isNewline).map(String.init)
            guard !lines.contains(where: { $0.contains("PRIVATE KEY") }) else {
                throw UserFacingError("--ssh-key: \(sshKey) is a private key", hint: "pass the file that ends in .pub")
            }
            let others = document["ssh_authorized_keys"]?.stringList ?? []
            document["ssh_authorized_keys"] = JSONValue(others + lines.filter { !$0.hasPrefix("#") })
        }
        guard let login else { return document }
        let password = try await context.readNewPassword().new
        let hash = try await RequiredTools(commands: SubprocessRunner())
            .run("openssl", LocalLogin.hashArguments, input: Array(password.utf8))
        return LocalLogin.adding(name: login, hash: hash, to: document)
    }
}
