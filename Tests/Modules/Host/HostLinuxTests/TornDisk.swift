import Effects
import Synchronization

/// Devices in memory that can lose power during a write.
final class TornDisk: DeviceStore {
    struct PowerCut: Error {}

    private struct State {
        var devices: [String: [UInt8]]
        var open: Set<String> = []
        var writeCount = 0
        var cut: (write: Int, keeping: Double)?
        var isDown = false
        /// The block that cannot be read until it is written again.
        var unreadable: (path: String, offset: Int)?
    }

    private let state: Mutex<State>

    init(_ devices: [String: [UInt8]]) { state = Mutex(State(devices: devices)) }

    var writeCount: Int { state.withLock { $0.writeCount } }

    subscript(path: String) -> [UInt8] {
        get { state.withLock { $0.devices[path] ?? [] } }
        set { state.withLock { $0.devices[path] = newValue } }
    }

    /// Cuts the power in a write, counted from now. Only this share of its bytes, from the first, reaches the medium.
    func cutPower(inWrite number: Int, keeping share: Double) {
        state.withLock { $0.cut = ($0.writeCount + number, share) }
    }

    /// Makes a block unreadable until it is written again.
    func damage(_ path: String, at offset: Int) { state.withLock { $0.unreadable = (path, offset) } }

    /// Restores the power. The medium keeps its content, and no device is open.
    func restorePower() {
        state.withLock { state in
            state.cut = nil
            state.isDown = false
            state.open = []
        }
    }

    func open(_ path: String, for access: DeviceAccess) async throws -> any BlockDevice {
        try state.withLock { state in
            if state.isDown { throw PowerCut() }
            guard let bytes = state.devices[path] else { throw EffectError(.notFound, "there is no \(path)") }
            if access == .writing, !state.open.insert(path).inserted {
                throw EffectError(.busy, "\(path) is in use")
            }
            return Device(disk: self, path: path, byteCount: Int64(bytes.count), access: access)
        }
    }

    private struct Device: BlockDevice {
        let disk: TornDisk
        let path: String
        let byteCount: Int64
        let access: DeviceAccess

        func read(at offset: Int64, count: Int) async throws -> [UInt8] {
            try disk.state.withLock { state in
                if state.isDown { throw PowerCut() }
                let range = Int(offset)..<Int(offset) + count
                if let block = state.unreadable, block.path == path, range.contains(block.offset) {
                    throw EffectError(.ioError, "cannot read \(path): a bad sector")
                }
                return Array((state.devices[path] ?? [])[range])
            }
        }

        func write(_ bytes: [UInt8], at offset: Int64) async throws {
            try disk.state.withLock { state in
                if state.isDown { throw PowerCut() }
                guard access == .writing else { throw EffectError(.permission, "\(path) is open for reading") }
                state.writeCount += 1
                if let block = state.unreadable, block == (path, Int(offset)) { state.unreadable = nil }
                let isCut = state.cut?.write == state.writeCount
                let kept = isCut ? Int(Double(bytes.count) * (state.cut?.keeping ?? 1)) : bytes.count
                state.devices[path]?.replaceSubrange(Int(offset)..<Int(offset) + kept, with: bytes[..<kept])
                if isCut {
                    state.isDown = true
                    throw PowerCut()
                }
            }
        }

        func dropCache() async throws {}

        func close() async { if access == .writing { disk.state.withLock { _ = $0.open.remove(path) } } }
    }
}
