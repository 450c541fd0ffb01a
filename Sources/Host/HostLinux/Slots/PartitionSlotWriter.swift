import CorbelAPI
import Digests
import Effects
import HostDisk

/// Writes an image to a device, followed by its label.
///
/// | a crash while | leaves the slot |
/// |---|---|
/// | it is opened | as it was, with its old content intact; or partial, without a byte |
/// | bytes are written | partial, with the bytes up to the last label |
/// | it is finished | partial or complete |
/// | unusable content is recorded | partial or empty |
///
/// Every byte is durable when ``write(_:)`` returns. The label is updated every ``labelInterval`` bytes and at the
/// end, so a resumed download repeats at most that much.
actor PartitionSlotWriter: SlotWriter {
    static let labelInterval: Int64 = 16 << 20
    private static let readSize: Int64 = 1 << 20

    private let slot: Slot
    private let image: SlotImage
    private let device: any BlockDevice
    private let onClose: @Sendable () -> Void

    private var labels: SlotLabels
    private var written: Int64
    private var labelled: Int64
    private var isClosed = false

    init(
        slot: Slot, image: SlotImage, device: any BlockDevice, labels: SlotLabels, durableBytes: Int64,
        onClose: @escaping @Sendable () -> Void
    ) {
        self.slot = slot
        self.image = image
        self.device = device
        self.labels = labels
        self.onClose = onClose
        written = durableBytes
        labelled = durableBytes
    }

    func durableBytes() async throws -> Int64 { written }

    func write(_ bytes: [UInt8]) async throws {
        try checkOpen()
        guard Int64(bytes.count) <= image.byteCount - written else {
            throw EffectError(.invalid, "slot \(slot.rawValue): the image has only \(image.byteCount) bytes")
        }
        try await device.write(bytes, at: written)
        written += Int64(bytes.count)
        if written - labelled >= Self.labelInterval || written == image.byteCount { try await label() }
    }

    func finish() async throws {
        try checkOpen()
        guard written == image.byteCount else {
            throw EffectError(
                .invalid, "slot \(slot.rawValue): \(written) of the image's \(image.byteCount) bytes are written")
        }
        do {
            let digest = try await digestOnDisk()
            guard digest == image.digest else {
                throw EffectError(
                    .corrupt, "slot \(slot.rawValue): its content has the digest \(digest), expected \(image.digest)")
            }
        } catch let error as EffectError where error.code == .corrupt || error.code == .ioError {
            // The next writer starts again: a disk can read a bad sector once it is written again.
            labels = try await labels.writingBoth(.empty, to: device)
            await release()
            throw error
        }
        labels = try await labels.writingBoth(.complete(image), to: device)
        await release()
    }

    func close() async {
        if isClosed { return }
        // If the label cannot be written, the next writer only repeats some bytes.
        if written != labelled { try? await label() }
        await release()
    }

    private func label() async throws {
        labels = try await labels.writing(.partial(image, durableBytes: written), to: device)
        labelled = written
    }

    private func digestOnDisk() async throws -> String {
        try await device.dropCache()
        var digest = SHA256Digest()
        var offset: Int64 = 0
        while offset < image.byteCount {
            // After a cancellation the slot stays partial, and the next writer reads it back.
            try Task.checkCancellation()
            let count = min(Self.readSize, image.byteCount - offset)
            digest.update(try await device.read(at: offset, count: Int(count)))
            offset += count
        }
        return digest.prefixed
    }

    private func checkOpen() throws {
        if isClosed { throw EffectError(.invalid, "slot \(slot.rawValue): its writer is closed") }
    }

    private func release() async {
        isClosed = true
        await device.close()
        onClose()
    }
}
