public import Effects

/// The two copies of a slot's label, in the last two blocks of its device.
///
/// A write replaces the older copy, so a torn write leaves the newer one intact.
public struct SlotLabels: Sendable {
    private var copies: [SlotLabel?]
    private let start: Int64

    /// Returns the largest size of an image in bytes: the device without its labels.
    public static func capacity(of device: any BlockDevice) -> Int64 {
        let block = Int64(SlotLabel.blockSize)
        return max(0, device.byteCount / block * block - 2 * block)
    }

    /// Returns the last bytes of a new slot that contains an image: both copies of its label.
    public static func initial(for image: SlotImage) -> [UInt8] {
        [1, 2].flatMap { SlotLabel(generation: $0, state: .complete(image)).encoded }
    }

    /// - Throws: `invalid` if the device has no room for labels.
    public init(reading device: any BlockDevice) async throws {
        start = Self.capacity(of: device)
        copies = []
        for copy in 0..<2 { copies.append(try await readCopy(copy, of: device)) }
    }

    /// Returns one copy; `nil` if it is damaged, or if the disk cannot read it.
    private func readCopy(_ copy: Int, of device: any BlockDevice) async throws -> SlotLabel? {
        do {
            return SlotLabel.decode(try await device.read(at: offset(of: copy), count: SlotLabel.blockSize))
        } catch let error as EffectError where error.code == .ioError {
            return nil
        }
    }

    /// The state in the newer of the valid copies; `empty` if there is none.
    public var state: SlotState { current.flatMap { copies[$0]?.state } ?? .empty }

    /// Writes a state over the older copy, and returns the resulting labels. If the write fails, this value stays
    /// correct, since the newer copy is untouched.
    public func writing(_ state: SlotState, to device: any BlockDevice) async throws -> SlotLabels {
        let newest = current
        let target = newest.map { 1 - $0 } ?? 0
        let label = SlotLabel(generation: (newest.flatMap { copies[$0]?.generation } ?? 0) &+ 1, state: state)
        try await device.write(label.encoded, at: offset(of: target))
        var written = self
        written.copies[target] = label
        return written
    }

    /// Writes a state over both copies, one after the other, so that damage to one of them does not restore the old
    /// state.
    public func writingBoth(_ state: SlotState, to device: any BlockDevice) async throws -> SlotLabels {
        try await writing(state, to: device).writing(state, to: device)
    }

    private var current: Int? {
        copies.indices.filter { copies[$0] != nil }
            .max { (copies[$0]?.generation ?? 0) < (copies[$1]?.generation ?? 0) }
    }

    private func offset(of copy: Int) -> Int64 { start + Int64(copy * SlotLabel.blockSize) }
}
