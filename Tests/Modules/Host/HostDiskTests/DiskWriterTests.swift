import CorbelAPI
import Digests
import Effects
import EffectsLinux
import Synchronization
import TestSupport
import Testing

@testable import HostDisk

/// Real files as disks, whose state is recorded after every write: that is what a power cut would leave.
private final class ObservedDevices: DeviceStore {
    private struct Device: BlockDevice {
        let real: any BlockDevice
        let owner: ObservedDevices

        var byteCount: Int64 { real.byteCount }
        func read(at offset: Int64, count: Int) async throws -> [UInt8] {
            try await real.read(at: offset, count: count)
        }
        func dropCache() async throws { try await real.dropCache() }
        func close() async { await real.close() }

        func write(_ bytes: [UInt8], at offset: Int64) async throws {
            // Only a write of one sector is atomic.
            #expect(offset >= 512 || bytes.count == 512)
            try await real.write(bytes, at: offset)
            let state = DiskState(start: try await real.read(at: 0, count: 16384), hasSignature: true)
            owner.states.withLock { $0.append(state) }
        }
    }

    let states = Mutex<[DiskState]>([])

    func open(_ path: String, for access: DeviceAccess) async throws -> any BlockDevice {
        Device(real: try await LinuxDevices().open(path, for: access), owner: self)
    }
}

@Suite("Writing a disk")
struct DiskWriterTests {
    private static let system = [UInt8](repeating: 7, count: 5000)

    private static func install(
        _ image: [UInt8], in scratch: String, on devices: ObservedDevices, sectorSize: Int = 512
    ) async throws {
        let (files, commands) = (LinuxFiles(), SubprocessRunner())
        try await files.writeDurably("\(scratch)/system", image, mode: 0o600)
        _ = try await commands.run(Command("truncate", ["--size", "2G", "\(scratch)/disk"]))
        let bootArea = try BootArea(
            firstSector: .zeros(512), core: .zeros(1024), fileSystem: BootArea.environmentFiles["machine.env"] ?? [])
        let content = DiskContent(
            systemPath: "\(scratch)/system",
            system: SlotImage(version: "1", digest: SHA256Digest.prefixed(of: system), byteCount: 5000),
            bootAreas: [sectorSize: bootArea], trustedKeys: [:], userData: [:])
        let writer = DiskWriter(
            path: "\(scratch)/disk",
            layout: try DiskLayout(diskSize: 2 << 30, sectorSize: sectorSize, slotSize: 16 << 20, imageSize: 5000),
            content: content, files: files, devices: devices, commands: commands)
        try await writer.write(userData: [:], kernelArguments: "", scratch: scratch) { _ in }
        try await writer.commit(random: SystemRandom())
    }

    @Test("A disk is unfinished from the first write on, and installed only with the last", arguments: [512, 4096])
    func order(sectorSize: Int) async throws {
        try await ScratchDirectory.with { scratch in
            let devices = ObservedDevices()
            try await Self.install(Self.system, in: scratch, on: devices, sectorSize: sectorSize)
            let list = Command("fdisk", ["--list", "--sector-size", "\(sectorSize)", "\(scratch)/disk"])
            let table = try await SubprocessRunner().run(list)
            #expect(String(repairing: table.output).contains("272M EFI System") && table.errorOutput.isEmpty)
            let states = devices.states.withLock { $0 }
            #expect(Set(states.dropLast()) == [.unfinished] && states.last == .installed)
        }
    }

    @Test("A copy that differs from the original is never committed")
    func verification() async throws {
        try await ScratchDirectory.with { scratch in
            let devices = ObservedDevices()
            let error = await effectError {
                try await Self.install(Self.system.dropLast() + [8], in: scratch, on: devices)
            }
            let states = devices.states.withLock { $0 }
            #expect(error?.code == .corrupt && Set(states) == [.unfinished])
        }
    }

    @Test("Only a disk with nothing but zeros and without a signature is empty")
    func emptiness() {
        #expect(DiskState(start: .zeros(4096), hasSignature: false) == .empty)
        #expect(DiskState(start: .zeros(4096), hasSignature: true) == .used)
        #expect(DiskState(start: [UInt8].zeros(4095) + [1], hasSignature: false) == .used)
    }
}
