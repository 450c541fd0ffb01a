public import CorbelAPI
public import Effects
import HostDisk
import Synchronization

/// Two slots, each a partition or a preallocated file, with the image at its start and two copies of a label that
/// describes the content at its end.
///
/// The boot loader passes the booted slot on the kernel's command line: `corbel.slot=A`.
public final class PartitionSlots: SlotStore {
    private let paths: [Slot: String]
    private let devices: any DeviceStore
    private let files: any FileReader
    private let isWriting = Mutex(false)

    /// - Parameters:
    ///   - a: The device of slot A, such as `/dev/disk/by-partlabel/CORBEL_A`.
    ///   - files: The files from which `/proc/cmdline` is read.
    public init(a: String, b: String, devices: any DeviceStore, files: any FileReader) {
        paths = [.a: a, .b: b]
        self.devices = devices
        self.files = files
    }

    public func bootedSlot() async throws -> Slot {
        let line = String(repairing: try await files.read("/proc/cmdline", limit: 64 << 10))
        guard let slot = KernelCommandLine(line).slot else {
            throw EffectError(
                .notFound,
                "the kernel's command line does not name the booted slot: the boot loader must pass "
                    + "\(KernelCommandLine.slotParameter)=A or \(KernelCommandLine.slotParameter)=B")
        }
        return slot
    }

    public func content(of slot: Slot) async throws -> SlotState {
        try await reading(slot) { try await SlotLabels(reading: $0).state }
    }

    public func read(_ range: Range<Int64>, of slot: Slot) async throws -> [UInt8] {
        try await reading(slot) { try await $0.read(at: range.lowerBound, count: range.count) }
    }

    public func inactiveSlotCapacity() async throws -> Int64? {
        try await reading(bootedSlot().other) { SlotLabels.capacity(of: $0) }
    }

    private func reading<Value>(_ slot: Slot, _ body: (any BlockDevice) async throws -> Value) async throws -> Value {
        let device = try await open(slot, for: .reading)
        let result: Result<Value, any Error>
        do {
            result = .success(try await body(device))
        } catch {
            result = .failure(error)
        }
        await device.close()
        return try result.get()
    }

    public func openInactiveSlot(for image: SlotImage) async throws -> any SlotWriter {
        guard image.byteCount >= 0, image.version.utf8.count <= 256, image.digest.utf8.count <= 256 else {
            throw EffectError(.invalid, "the image \(image.version.prefix(64)) has an invalid description")
        }
        let slot = try await bootedSlot().other
        guard isWriting.withLock({ isWriting in exchange(&isWriting, with: true) == false }) else {
            throw EffectError(.busy, "slot \(slot.rawValue) is being written")
        }
        do {
            return try await writer(for: image, in: slot)
        } catch {
            isWriting.withLock { $0 = false }
            throw error
        }
    }

    private func writer(for image: SlotImage, in slot: Slot) async throws -> PartitionSlotWriter {
        let device = try await open(slot, for: .writing)
        do {
            let capacity = SlotLabels.capacity(of: device)
            guard image.byteCount <= capacity else {
                throw EffectError(
                    .noSpace, "slot \(slot.rawValue) holds \(capacity) bytes, but the image has \(image.byteCount)")
            }
            var labels = try await SlotLabels(reading: device)
            var durableBytes: Int64 = 0
            if case .partial(image, let count) = labels.state, (0...image.byteCount).contains(count) {
                durableBytes = count
            } else {
                labels = try await labels.writingBoth(.partial(image, durableBytes: 0), to: device)
            }
            return PartitionSlotWriter(
                slot: slot, image: image, device: device, labels: labels, durableBytes: durableBytes,
                onClose: { [self] in isWriting.withLock { $0 = false } })
        } catch {
            await device.close()
            throw error
        }
    }

    func path(of slot: Slot) -> String {
        guard let path = paths[slot] else { preconditionFailure("both slots have a path") }
        return path
    }

    private func open(_ slot: Slot, for access: DeviceAccess) async throws -> any BlockDevice {
        try await devices.open(path(of: slot), for: access)
    }
}
