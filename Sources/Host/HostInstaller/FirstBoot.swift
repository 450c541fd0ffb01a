import CloudConfig
import CorbelAPI
public import Effects
import HostDisk
import HostStorage
public import LocalUI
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

    private var path: String { "\(directory)/agent.json" }
    private var installerPath: String { "\(directory)/\(DiskContent.installerUserDataFile)" }
    private var userDataPath: String { "\(directory)/\(DiskContent.userDataFile)" }
    private var userDataFile: RecoverableFile { RecoverableFile(userDataPath, files: files) }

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
        let platform = await GuestPlatform.detect(files: files)
        if platform?.isCloud == true { return }
        if platform == .vmware, let volume = await GuestPlatform.guestInfo(commands: commands) {
            return try await adopt(volume)
        }
        let registration = try HostUserData(try await storedUserData()).registration
        let hasHub = registration.hubURL != nil || registration.isLocal
        for poll in 0..<(hasHub ? 1 : Self.polls) {
            if poll > 0 { try await time.sleep(for: Self.pollInterval) }
            guard let volume = try await CIDataVolume.find(files: files, commands: commands) else { continue }
            return try await adopt(volume)
        }
    }

    /// Merges the user data of a new instance in a cloud over that of its image, once the network is up.
    ///
    /// - Returns: Whether the host must reboot, because its stages and site properties have run with other user data.
    public func readCloudUserData(http: @Sendable () throws -> any HTTPClient) async throws -> Bool {
        guard try await files.exists(installerPath), try await !files.exists(path),
            let platform = await GuestPlatform.detect(files: files), platform.isCloud
        else { return false }
        _ = try await address(in: SiteProperties())
        guard let volume = try await platform.userData(http: http()) else { return false }
        let before = try await storedUserData()
        try await adopt(volume)
        return try await storedUserData() != before
    }

    private func adopt(_ volume: CIDataVolume) async throws {
        let merged = try volume.merged(over: try await document(at: installerPath))
        if try HostUserData(merged).install.encryptsData, try await !files.exists("/dev/mapper/corbel-data") {
            throw EffectError(
                .invalid, "install.encrypted_partitions: this disk was made without it; make a new one with it")
        }
        try await userDataFile.write(merged)
    }

    /// Writes `agent.json`, the hub's CA, the token and the host name, once the host has an address. Does nothing on a
    /// host whose configuration names a hub, or that has no user data. Until then, the machine may move to another
    /// network, or get a `cidata` volume.
    public func configure() async throws {
        guard try await files.exists(userDataPath) else { return }
        var configuration: JSONValue = [:]
        // Without agent.json, the agent uses its copy, with the name and the address that the host already has.
        if try await RecoverableFile(path, files: files).exists() {
            guard let saved = try? await document(at: path), Self.lacksHub(saved) else {
                // A power cut may have come before the last step.
                if try await files.exists(installerPath) { try await removeTokenFromUserData() }
                return
            }
            configuration = saved
        }
        let userData = try HostUserData(try await storedUserData())
        let registration = userData.registration
        if let port = userData.localUIPort { configuration["localUIPort"] = JSONValue(port) }
        if registration.isLocal {
            configuration["managementMode"] = "local"
        } else if let url = registration.hubURL, let ca = registration.ca {
            try await setHub(url, ca: ca, token: registration.token, project: registration.project, in: &configuration)
        } else {
            logger.warning("the user data lacks corbel.hub.url or corbel.hub.ca: pair this host in its local UI")
        }
        let address = try await address(in: userData.site)
        var ids: [String] = []
        for path in registration.idPaths { ids.append(await text(at: path)) }
        let serialNumber = await text(at: "/sys/class/dmi/id/product_serial")
        let name = NewHost.name(registration, ids: ids, serialNumber: serialNumber, mac: address.mac)

        configuration["name"] = .string(name)
        configuration["address"] = .string(address.ip.description)
        configuration["dataDirectory"] = .string(directory)
        try await setHostName(name)
        try await save(configuration)
        if !Self.lacksHub(configuration) { try await removeTokenFromUserData() }
        logger.notice("configured a new host", metadata: ["name": "\(name)", "address": "\(address.ip)"])
    }

    /// Gives the host a hub, from the agent's next start on.
    public func pair(_ pairing: HubPairing, ca: String) async throws {
        var configuration = try await document(at: path)
        try await setHub(pairing.url, ca: ca, token: pairing.token, project: pairing.project, in: &configuration)
        configuration["name"] = .string(pairing.hostName)
        // A host keeps this when its cluster moves to a central hub.
        configuration["managementMode"] = nil
        try await setHostName(pairing.hostName)
        try await save(configuration)
    }

    /// Removes the hub from the configuration, so that the next start is like the first.
    public func unpair() async throws {
        var configuration = try await document(at: path)
        for key in [["hub", "url"], ["hub", "caFile"], ["tokenFile"], ["namespace"]] { configuration[path: key] = nil }
        // Only user data would bring the mode back.
        if try await files.exists(userDataPath) { configuration["managementMode"] = nil }
        try await save(configuration)
        for file in ["hub-ca.pem", "token"] { try await RecoverableFile("\(directory)/\(file)", files: files).remove() }
    }

    private static func lacksHub(_ configuration: JSONValue) -> Bool {
        (try? AgentConfiguration(json: configuration))?.hubURL.isEmpty ?? false
    }

    /// Writes the hub's CA and the token, and sets the fields of the configuration that lead to the hub.
    private func setHub(
        _ url: String, ca: String, token: String?, project: String?, in configuration: inout JSONValue
    ) async throws {
        let (caFile, tokenFile) = ("\(directory)/hub-ca.pem", "\(directory)/token")
        configuration["hub", "url"] = .string(url)
        configuration["hub", "caFile"] = .string(caFile)
        configuration["namespace"] = project.map { .string($0) }
        configuration["tokenFile"] = token.map { _ in .string(tokenFile) }
        try await files.writeDurably(caFile, Array(ca.utf8), mode: 0o600)
        guard let token else { return try await files.remove(tokenFile) }
        try await files.writeDurably(tokenFile, Array(token.utf8), mode: 0o600)
    }

    private func save(_ configuration: JSONValue) async throws {
        try await files.writeDurably(path, Array((configuration.prettyText + "\n").utf8), mode: 0o600)
    }

    private func storedUserData() async throws -> JSONValue { try await userDataFile.document(logger: logger) ?? [:] }

    /// The agent deletes the token when it has registered, so no other file may keep it.
    private func removeTokenFromUserData() async throws {
        let userData = HostUserData.removingToken(from: try await storedUserData())
        try await userDataFile.write(userData)
        try await files.remove(installerPath)
    }

    /// Waits for an address from the DHCP server or the site properties. A site need not have a router.
    private func address(in site: SiteProperties) async throws -> HostAddresses.Address {
        var poll = 0
        while true {
            let interfaces = try await commands.output(of: "ip", ["-json", "address", "show", "up"])
            let routes = try await commands.output(of: "ip", ["-json", "-4", "route", "show", "default"])
            let found = HostAddresses(interfaces: try JSONValue(parsing: interfaces).arrayValue ?? [], site: site)
                .first(route: (try? JSONValue(parsing: routes))?.arrayValue?.first)
            if let found, found.isFinal || poll >= Self.polls { return found.address }
            poll += 1
            let wanted = site.nodeAddresses.first.map { "the address \($0) (nodeAddresses)" } ?? "an address"
            if poll.isMultiple(of: 5) {
                let awaited = found == nil ? "\(wanted). Is the network cable plugged in?" : "a default route"
                logger.notice("waiting for \(awaited)")
            }
            try await time.sleep(for: Self.pollInterval)
        }
    }

    private func setHostName(_ name: String) async throws {
        // The machine keeps its own name, which may differ from that of its node.
        if try await files.exists("\(directory)/\(AgentMode.markerFile)") { return }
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
        String(repairing: (try? await files.read(path, limit: 64 << 10)) ?? [])
    }
}
