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

    private static let manifestFile = "manifest.json", bootAreaFile = "boot.img"

    /// The image file for slot A.
    public let systemPath: String
    public let system: SlotImage
    public let bootArea: BootArea
    /// The public keys that may sign images, in PEM format, by their IDs.
    public var trustedKeys: [String: String]
    public var userData: JSONValue
    /// Whether the boot loader is signed, and starts only signed systems.
    public let hasSecureBoot: Bool

    public init(
        systemPath: String, system: SlotImage, bootArea: BootArea, trustedKeys: [String: String], userData: JSONValue,
        hasSecureBoot: Bool = false
    ) {
        self.systemPath = systemPath
        self.system = system
        self.bootArea = bootArea
        self.trustedKeys = trustedKeys
        self.userData = userData
        self.hasSecureBoot = hasSecureBoot
    }

    /// Reads an installer's directory. Throws `corrupt` if it is damaged; the system is verified when it is written.
    public init(medium directory: String, files: any FileReader) async throws {
        let manifest = try? JSONValue(
            parsing: try await files.read("\(directory)/\(Self.manifestFile)", limit: 8 << 20))
        let bootArea = try await files.read("\(directory)/\(Self.bootAreaFile)", limit: 16 << 20)
        guard let manifest, let version = manifest["version"]?.stringValue, let size = manifest["bytes"]?.intValue,
            let digest = manifest["digest"]?.stringValue, let userData = manifest["userData"],
            manifest["bootArea"]?.stringValue == SHA256Digest.prefixed(of: bootArea)
        else { throw EffectError(.corrupt, "the installer's files are damaged") }
        self.init(
            systemPath: "\(directory)/\(Self.systemFile)",
            system: SlotImage(version: version, digest: digest, byteCount: Int64(size)),
            bootArea: BootArea(bytes: bootArea), trustedKeys: manifest["trustedKeys"]?.stringMap ?? [:],
            userData: userData, hasSecureBoot: manifest["secureBoot"]?.boolValue ?? false)
    }

    /// The files of an installer's directory besides the system, by their names.
    public var mediumFiles: [String: [UInt8]] {
        let manifest: JSONValue = [
            "version": .string(system.version), "digest": .string(system.digest), "bytes": .integer(system.byteCount),
            "bootArea": .string(SHA256Digest.prefixed(of: bootArea.bytes)), "trustedKeys": JSONValue(trustedKeys),
            "userData": userData, "secureBoot": .bool(hasSecureBoot),
        ]
        let room = Array("{}".utf8) + [UInt8](repeating: UInt8(ascii: " "), count: (256 << 10) - 2)
        return [Self.manifestFile: manifest.encoded, Self.siteFile: room, Self.bootAreaFile: bootArea.bytes]
    }

    /// Returns the first files of the data partition, by their paths in it.
    func dataFiles(userData effective: JSONValue) -> [String: [UInt8]] {
        var files = [Self.installerUserDataFile: userData.encoded, Self.userDataFile: effective.encoded]
        for (id, pem) in trustedKeys { files["trusted-keys/\(id.prefix(16)).pem"] = Array(pem.utf8) }
        return files
    }
}
