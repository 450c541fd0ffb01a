import CloudConfig
import CorbelAPI
public import Effects
import HostDisk
public import Logging

/// Turns the user data of a new host into the agent's configuration.
public struct FirstBoot: Sendable {
    /// Where a running system has its data partition.
    public static let dataDirectory = "/var/lib/corbel"

    private static let pollInterval = Duration.seconds(2)
    /// How often to look for a slow USB stick, and for a default route, before going on without.
    private static let polls = 15

    private let directory: String
    private let files: any FileStore
    private let commands: any CommandRunner
    private let time: any TimeSource
    private let logger: Logger

    private var installerPath: String { "\(directory)/\(DiskContent.installerUserDataFile)" }
    private var userDataPath: String { "\(directory)/\(DiskContent.userDataFile)" }

    /// - Parameter directory: Where the data partition is mounted.
    public init(
        directory: String, files: any FileStore, commands: any CommandRunner, time: any TimeSource, logger: Logger
    ) {
        self.directory = directory
        self.files = files
        self.commands = commands
        self.time = time
        self.logger = logger
    }

    /// Merges a `cidata` volume over the installer's user data, in place of any earlier one. It runs before the stages
    /// and the network, at each boot until the host is configured.
    public func readSiteUserData() async throws {
        guard try await files.exists(installerPath) else { return }
        let registration = try HostUserData(try await document(at: userDataPath)).registration
        let hasHub = registration.hubURL != nil || registration.isLocal
        for poll in 0..<(hasHub ? 1 : Self.polls) {
            if poll > 0 { try await time.sleep(for: Self.pollInterval) }
            guard let volume = try await CIDataVolume.find(files: files, commands: commands) else { continue }
            let merged = try volume.merged(over: try await document(at: installerPath))
            return try await files.writeDurably(userDataPath, merged.encoded, mode: 0o600)
        }
    }

    /// Writes `agent.json`, the hub's CA, the token and the host name, once the host has an address. Does nothing on a
    /// host that has a configuration, or no user data.
    public func configure() async throws {
        let path = "\(directory)/agent.json"
        guard try await files.exists(userDataPath) else { return }
        // Without agent.json, the agent uses its copy, with the name and the address that the host already has.
        if try await RecoverableFile(path, files: files).exists() {
            // A power cut may have come before the last step.
            if try await files.exists(installerPath) { try await removeTokenFromUserData() }
            return
        }
        let userData = try await document(at: userDataPath)
        let registration = try HostUserData(userData).registration
        var configuration = try await configureHub(registration)
        let address = try await address()
        var ids: [String] = []
        for path in registration.idPaths { ids.append(await text(at: path)) }
        let serialNumber = await text(at: "/sys/class/dmi/id/product_serial")
        let name = NewHost.name(registration, ids: ids, serialNumber: serialNumber, mac: address.mac)

        configuration["name"] = .string(name)
        configuration["address"] = .string(address.ip)
        configuration["dataDirectory"] = .string(directory)
        try await setHostName(name)
        try await files.writeDurably(path, Array((configuration.prettyText + "\n").utf8), mode: 0o600)
        try await removeTokenFromUserData()
        logger.notice("configured a new host", metadata: ["name": "\(name)", "address": "\(address.ip)"])
    }

    /// Writes the hub's CA and the token, and returns the fields of the configuration that lead to the hub.
    private func configureHub(_ registration: HostUserData.Registration) async throws -> JSONValue {
        if registration.isLocal { return ["managementMode": "local"] }
        guard let url = registration.hubURL, let ca = registration.ca else {
            logger.error("this machine does not know its hub: plug in the site's USB stick or CD (cidata), and restart")
            try await time.sleep(for: .seconds(60))
            throw EffectError(.invalid, "\(userDataPath) needs corbel.hub.url and corbel.hub.ca")
        }
        var configuration: JSONValue = ["hub": ["url": .string(url), "caFile": .string("\(directory)/hub-ca.pem")]]
        configuration["namespace"] = registration.project.map { .string($0) }
        try await files.writeDurably("\(directory)/hub-ca.pem", Array(ca.utf8), mode: 0o600)
        if let token = registration.token {
            configuration["tokenFile"] = .string("\(directory)/token")
            try await files.writeDurably("\(directory)/token", Array(token.utf8), mode: 0o600)
        }
        return configuration
    }

    /// The agent deletes the token when it has registered, so no other file may keep it.
    private func removeTokenFromUserData() async throws {
        let userData = HostUserData.removingToken(from: try await document(at: userDataPath))
        try await files.writeDurably(userDataPath, userData.encoded, mode: 0o600)
        try await files.remove(installerPath)
    }

    /// Waits for an address from the DHCP server or the site properties. A site need not have a router.
    private func address() async throws -> NewHost.Address {
        var poll = 0
        while true {
            let interfaces = try await commands.output(of: "ip", ["-json", "address", "show", "up"])
            let routes = try await commands.output(of: "ip", ["-json", "-4", "route", "show", "default"])
            let address = NewHost.address(
                interfaces: try JSONValue(parsing: interfaces), routes: (try? JSONValue(parsing: routes)) ?? [])
            if let address, address.isRouted || poll >= Self.polls { return address }
            poll += 1
            if poll.isMultiple(of: 5) { logger.notice("waiting for an address. Is the network cable plugged in?") }
            try await time.sleep(for: Self.pollInterval)
        }
    }

    private func setHostName(_ name: String) async throws {
        let line = Array("\(name)\n".utf8)
        try await files.makeDirectory("\(directory)/machine/etc", mode: 0o755)
        try await files.writeDurably("\(directory)/machine/etc/hostname", line, mode: 0o644)
        try await commands.output(of: "tee", ["/etc/hostname", "/proc/sys/kernel/hostname"], input: line)
    }

    private func document(at path: String) async throws -> JSONValue {
        try JSONValue(parsing: try await files.read(path, limit: 8 << 20))
    }

    /// Returns the content of a small file; empty if the machine does not have it.
    private func text(at path: String) async -> String {
        String(decoding: (try? await files.read(path, limit: 64 << 10)) ?? [], as: UTF8.self)
    }
}
