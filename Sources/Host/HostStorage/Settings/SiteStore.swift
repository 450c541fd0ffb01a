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

    private var store: StateStore { StateStore(directory: directory, files: files) }

    public func userData() async -> HostUserData? {
        let file = RecoverableFile("\(directory)/\(DiskContent.userDataFile)", files: files)
        return await ignoringDamage { try await file.document(logger: logger).map { try HostUserData($0) } }
    }

    public func record() async -> SiteRecord {
        await ignoringDamage { try await store.read(SiteRecord.self) } ?? SiteRecord()
    }

    /// Returns the properties of the host's own user data.
    public func ownProperties() async -> SiteProperties { await userData()?.site ?? SiteProperties() }

    public func save(_ record: SiteRecord) async throws { try await store.write(record) }

    private func ignoringDamage<Value>(_ read: () async throws -> Value?) async -> Value? {
        do {
            return try await read()
        } catch {
            logger.warning("ignoring a file's site properties", metadata: ["error": "\(error)"])
            return nil
        }
    }
}
