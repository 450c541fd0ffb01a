public import APICore

/// The image that a slot contains, or will contain.
public struct SlotImage: Sendable, Hashable {
    /// The version of the operating system.
    public var version: String
    /// `sha256:` and the digest of the content in lower-case hexadecimal.
    public var digest: String
    public var byteCount: Int64

    public init(version: String, digest: String, byteCount: Int64) {
        self.version = version
        self.digest = digest
        self.byteCount = byteCount
    }
}

/// The state of a slot's content. Whether it boots and is good is recorded in the boot variables, not in the store.
public enum SlotState: Sendable, Hashable {
    case empty
    /// Being written; this many first bytes of the image are durable. A partial image must not be booted.
    case partial(SlotImage, durableBytes: Int64)
    /// Written completely, and verified against the image's digest by reading it back.
    case complete(SlotImage)
}

/// The slots of a host.
///
/// The booted slot cannot be written: no call names the slot to write, and the store always uses the other one.
public protocol SlotStore: Sendable {
    /// Returns the booted slot.
    func bootedSlot() async throws -> Slot

    func content(of slot: Slot) async throws -> SlotState

    /// Returns the bytes of a slot in a range. They are not verified. Throws `invalid` outside the slot.
    func read(_ range: Range<Int64>, of slot: Slot) async throws -> [UInt8]

    /// Returns the largest size in bytes of an image for the inactive slot; `nil` if only the file system limits it.
    func inactiveSlotCapacity() async throws -> Int64?

    /// Opens the inactive slot for an image. Partial content of the same image is continued. Any other content is
    /// first invalidated durably, so that a crash from here on leaves `empty` or `partial`.
    ///
    /// Throws `busy` while another writer is open, and `noSpace` if the image does not fit into the slot.
    func openInactiveSlot(for image: SlotImage) async throws -> any SlotWriter
}

/// Writes an image into the inactive slot. Only one task at a time may use it.
public protocol SlotWriter: Sendable {
    /// Returns how many first bytes of the image are durable, which is where to continue.
    func durableBytes() async throws -> Int64

    /// Writes the next bytes of the image, which are durable when the call returns. A crash leaves `partial`.
    func write(_ bytes: [UInt8]) async throws

    /// Reads the slot back from the disk, compares its digest with the image's, and marks the content `complete`.
    ///
    /// A crash leaves `partial` or `complete`. Throws `invalid` if bytes are missing, `corrupt` if the digest differs,
    /// and `ioError` if the disk cannot read the slot; in the last two cases the slot is then `empty`.
    func finish() async throws

    /// Closes the writer, keeping the durable bytes. Does nothing after ``finish()``.
    func close() async
}
