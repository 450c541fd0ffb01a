/// The signed header in the footer of an image file. An agent reads that of the next release before it updates.
public struct ImageHeaderFormat: NestedObject {
    public final class Fields: Sendable {
        public let kind = Field<Kind?>("kind", "What the image contains.")
        public let name = Field<String?>("name", "Its name.")
        public let version = Field<String?>("version", "Its version.")
        public let architecture = Field<String?>("architecture", "The architecture, as OCI names it.")
        // A field reads as the nearest value of its range, and a negative size must not pass for zero.
        public let fileSystemBytes = Field<Int64?>(
            "fileSystemBytes", "The size of the file system.", .range(-1...1 << 48))
        public let fileSystemDigest = Field<String>("fileSystemDigest", "Its digest.")
        public let indexDigest = Field<String>("indexDigest", "The digest of the index, with the inventory.")
        public let inventoryBytes = Field<Int64>("inventoryBytes", "The size of the inventory.", .range(-1...1 << 48))
        public let signer = Field<String?>("signer", "The ID of the signing key.")
        public let signerKey = Field<String?>("signerKey", "The public key, in PEM.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public enum Kind: String, CaseIterable, FieldValue {
        /// An operating system, which is written to a slot.
        case system
        /// Kubernetes, as a system extension.
        case kubernetes
        /// The program `corbel-agent`, which replaces that of the OS image.
        case agent
    }
}
