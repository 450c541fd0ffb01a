/// The storage that the running system shares with the boot loader: two blocks, each written in place.
///
/// The content of the blocks is defined elsewhere. There are two so that a write torn by a power cut leaves the other
/// intact.
public protocol BootLoader: Sendable {
    /// Returns the bytes of block 0 or 1, as the boot loader would read them if the machine were reset now; empty for
    /// a block that was never written.
    func readBlock(_ index: Int) async throws -> [UInt8]

    /// Overwrites block 0 or 1 in place; the write is durable when the call returns. A crash leaves the old bytes,
    /// the new ones, or a mixture.
    func writeBlock(_ index: Int, _ bytes: [UInt8]) async throws
}
