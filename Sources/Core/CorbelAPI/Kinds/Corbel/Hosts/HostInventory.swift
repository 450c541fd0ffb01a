/// The resources of a host: `EdgeHost.status.inventory`. The agent omits what it cannot determine.
public struct HostInventory: NestedObject {
    public final class Fields: Sendable {
        public let architecture = Field<Architecture?>("architecture", "The architecture of the processors.")
        public let installationPath = Field<String?>(
            "installationPath", "Where the agent is installed. Only a host in agent mode has it.")
        public let osRelease = Field<String?>("osRelease", "The booted Linux distribution, such as `debian-12`.")
        public let containerdVersion = Field<String?>(
            "containerdVersion", "The version of the machine's own containerd. Only a host in agent mode has it.",
            .length(0...64))
        public let cgroupVersion = Field<Int?>("cgroupVersion", "The version of the control groups.", .range(1...2))
        public let processors = Field<Int?>("processors", "The number of logical processors.")
        public let memoryBytes = Field<Int64?>("memoryBytes", "The size of the memory in bytes.")
        public let hardware = Field<HostHardware>("hardware", "The machine and its devices.", .omitEmpty)
        public let networks = Field<[HostNetwork]>(
            "networks", "The first 16 interfaces that have an address in a network.", .count(0...HostNetwork.limit))
        public let slotBytes = Field<Int64?>(
            "slotBytes", "The space for an image in the slot that is not booted, in bytes.")
        public let imageRoomBytes = Field<Int64?>(
            "imageRoomBytes", "The free space for downloading an image, in bytes.")
        public let encryption = Field<Encryption?>(
            "encryption", "Whether Corbel encrypts the host's data, and whether the hub has the recovery key.")
        public let hubCAs = Field<[String]>(
            "hubCAs", "The SHA-256 of the last 8 CAs that the host trusts for the hub.", .count(0...8),
            .each(.length(0...64)), .omitEmpty)
        public let hubURL = Field<String?>("hubURL", "The URL at which the host reaches the hub.", .length(0...300))
        public let imageKeys = Field<[String]>(
            "imageKeys", "The IDs of the keys, one of which has to sign an image. Empty if the host accepts any image.",
            .count(0...HostInventory.imageKeyLimit), .each(.length(0...64)))
        public let discardedFiles = Field<[String]>(
            "discardedFiles", "The first 50 changed files in /etc that an OS upgrade would discard.",
            .count(0...HostInventory.discardedFileLimit), .each(.length(0...256)))
        public let discardedFileCount = Field<Int?>(
            "discardedFileCount", "The number of all changed files in /etc that an OS upgrade would discard.", .counter)
    }

    /// The state of a host's data partition.
    public enum Encryption: String, CaseIterable, Sendable, FieldValue {
        case off = "Off"
        /// The TPM opens it, and the hub has its recovery key.
        case tpm = "TPM"
        /// The TPM opens it, and the hub has no recovery key yet.
        case noRecoveryKey = "NoRecoveryKey"
    }

    /// The length at which `discardedFiles` is cut off.
    public static let discardedFileLimit = 50
    /// A host with more keys reports none, since a part of them would make plans refuse images that it accepts.
    public static let imageKeyLimit = 32

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}

/// The operating system that a host has booted: `EdgeHost.status.os`.
public struct BootedSystem: NestedObject {
    public final class Fields: Sendable {
        public let slot = Field<Slot?>("slot", "The booted slot.")
        public let version = Field<String?>("version", "The booted version of the operating system.")
        public let digest = Field<String?>("digest", "The digest of the booted image.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}
