public import CloudConfig
public import CorbelAPI
public import Effects
import HostDisk
public import HostStateMachine
public import Logging

/// The two sources of a host's site properties on its data partition.
///
///     user-data.json         the host's own user data
///     site-properties.json   what the hub has sent; see ``SiteRecord``
///
/// A file that is damaged together with its copy counts as empty: DHCP may still lead the host to its hub.
public struct SiteStore: Sendable {
    let directory: String
    let files: any FileStore
    let logger: Logger

    public init(directory: String, files: any FileStore, logger: Logger) {
        self.directory = directory
        self.files = files
        self.logger = logger
    }

    public func userData() async -> HostUserData? { await read(DiskContent.userDataFile) { try HostUserData($0) } }

    public func record() async -> SiteRecord {
        await read("site-properties.json") { SiteRecord(json: $0) } ?? SiteRecord()
    }

    /// Returns the properties of the host's own user data.
    public func ownProperties() async -> SiteProperties { await userData()?.site ?? SiteProperties() }

    public func save(_ record: SiteRecord) async throws {
        try await RecoverableFile("\(directory)/site-properties.json", files: files).write(record.json)
    }

    private func read<Value>(_ name: String, as parse: (JSONValue) throws -> Value) async -> Value? {
        let path = "\(directory)/\(name)"
        do {
            return try await RecoverableFile(path, files: files).document(logger: logger).map(parse)
        } catch {
            logger.warning("ignoring a file's site properties", metadata: ["file": "\(path)", "error": "\(error)"])
            return nil
        }
    }
}
