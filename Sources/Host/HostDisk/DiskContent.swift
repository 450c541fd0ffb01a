public import CorbelAPI
import Digests
public import Effects

/// What a new host gets. `corbel image disk` writes it to a disk, and an installer carries it in a directory.
public struct DiskContent: Sendable {
    /// The names of the files in an installer's directory that are not in ``mediumFiles``.
    public static let systemFile = "system.img", bundleFile = "bundle.tar", clusterFile = "cluster.json"
    /// The file in an installer's directory into which a download puts `{userData, trustedKeys}` of a site.
    public static let siteFile = "site.json"
    /// The file on the data partition with ``userData``, over which a site's user data is merged.
    public static let installerUserDataFile = "installer-user-data.json"
    /// The file on the data partition with the user data that is in effect.
    public static let userDataFile = "user-data.json"

    private static let manifestFile = "manifest.json"

    /// The image file for slot A.
    public let systemPath: String
    public let system: SlotImage
    /// The boot area for each size of sectors, since a FAT depends on that.
    public let bootAreas: [Int: BootArea]
    /// The public keys that may sign images, in PEM format, by their IDs.
    public var trustedKeys: [String: String]
    public var userData: JSONValue
    /// The UUID for the boot partition, if this installation may replace that of a host with another one.
    public var installationID: String?
    /// Whether the boot loader is signed, and starts only signed systems.
    public let hasSecureBoot: Bool

    public init(
        systemPath: String, system: SlotImage, bootAreas: [Int: BootArea], trustedKeys: [String: String],
        userData: JSONValue,
        hasSecureBoot: Bool = false
    ) {
        self.systemPath = systemPath
        self.system = system
        self.bootAreas = bootAreas
        self.trustedKeys = trustedKeys
        self.userData = userData
        self.hasSecureBoot = hasSecureBoot
    }

    /// Reads an installer's directory. Throws `corrupt` if it is damaged; the system is verified when it is written.
    public init(medium directory: String, files: any FileReader) async throws {
        let manifest = try? JSONValue(
            parsing: try await files.read("\(directory)/\(Self.manifestFile)", limit: 8 << 20))
        var bootAreas: [Int: BootArea] = [:]
        for size in [DiskLayout.sectorSize, DiskLayout.largeSectorSize] {
            let bytes = try await files.read("\(directory)/\(Self.bootAreaFile(size))", limit: 16 << 20)
            bootAreas[size] = BootArea(bytes: bytes)
        }
        guard let manifest, let version = manifest["version"]?.stringValue, let size = manifest["bytes"]?.intValue,
            let digest = manifest["digest"]?.stringValue, let userData = manifest["userData"],
            manifest["bootAreas"]?.stringMap == Self.digests(of: bootAreas)
        else { throw EffectError(.corrupt, "the installer's files are damaged") }
        self.init(
            systemPath: "\(directory)/\(Self.systemFile)",
            system: SlotImage(version: version, digest: digest, byteCount: Int64(size)),
            bootAreas: bootAreas, trustedKeys: manifest["trustedKeys"]?.stringMap ?? [:],
            userData: userData, hasSecureBoot: manifest["secureBoot"]?.boolValue ?? false)
    }

    /// The files of an installer's directory besides the system, by their names.
    public var mediumFiles: [String: [UInt8]] {
        let manifest: JSONValue = [
            "version": .string(system.version), "digest": .string(system.digest), "bytes": .integer(system.byteCount),
            "bootAreas": JSONValue(Self.digests(of: bootAreas)), "trustedKeys": JSONValue(trustedKeys),
            "userData": userData, "secureBoot": .bool(hasSecureBoot),
        ]
        let room = Array("{}".utf8) + [UInt8](repeating: UInt8(ascii: " "), count: (256 << 10) - 2)
        var files = [Self.manifestFile: manifest.encoded, Self.siteFile: room]
        for (size, area) in bootAreas { files[Self.bootAreaFile(size)] = area.bytes }
        return files
    }

    private static func bootAreaFile(_ sectorSize: Int) -> String { "boot-\(sectorSize).img" }

    private static func digests(of areas: [Int: BootArea]) -> [String: String] {
        Dictionary(areas.map { (bootAreaFile($0), SHA256Digest.prefixed(of: $1.bytes)) }) { $1 }
    }

    /// Returns the first files of the data partition, by their paths in it.
    func dataFiles(userData effective: JSONValue) -> [String: [UInt8]] {
        var files = [Self.installerUserDataFile: userData.encoded, Self.userDataFile: effective.encoded]
        for (id, pem) in trustedKeys { files["trusted-keys/\(id.prefix(16)).pem"] = Array(pem.utf8) }
        return files
    }
}
