import CorbelAPI
import Digests
import Effects
import TestSupport
import Testing

@testable import HostDisk
@testable import HostLinux

@Suite("Slots in partitions")
struct PartitionSlotsTests {
    private static let capacity = 64 << 10
    private let disk = TornDisk(["/a": Self.blank, "/b": Self.blank])

    private static var blank: [UInt8] { [UInt8](repeating: 0xFF, count: capacity + 2 * SlotLabel.blockSize) }

    private func slots(booted: String = "root=/dev/sda2 corbel.slot=A quiet") -> PartitionSlots {
        PartitionSlots(a: "/a", b: "/b", devices: disk, files: FixedFiles(contents: ["/proc/cmdline": booted]))
    }

    private func image(_ bytes: [UInt8], _ version: String = "1.1.0") -> SlotImage {
        SlotImage(
            version: version, digest: SHA256Digest.prefixed(of: bytes), byteCount: Int64(bytes.count))
    }

    private func bytes(_ count: Int, seed: UInt8 = 1) -> [UInt8] {
        (0..<count).map { UInt8(truncatingIfNeeded: $0 &* 31 &+ Int(seed) &+ $0 >> 8) }
    }

    /// Writes the missing part of an image in pieces, and finishes it.
    private func write(_ content: [UInt8], _ version: String = "1.1.0", through slots: PartitionSlots) async throws {
        let writer = try await slots.openInactiveSlot(for: image(content, version))
        do {
            var offset = Int(try await writer.durableBytes())
            while offset < content.count {
                let next = min(offset + 10_000, content.count)
                try await writer.write(Array(content[offset..<next]))
                offset = next
            }
            try await writer.finish()
        } catch {
            await writer.close()
            throw error
        }
    }

    @Test("A partition that was never written is empty")
    func unwrittenSlotIsEmpty() async throws {
        #expect(try await slots().content(of: .a) == .empty)
        #expect(try await slots().content(of: .b) == .empty)
    }

    @Test("An image is written to the slot that is not booted, and found there", arguments: [Slot.a, .b])
    func writesInactiveSlot(booted: Slot) async throws {
        let slots = slots(booted: "corbel.slot=\(booted.rawValue)")
        let content = bytes(50_000)
        try await write(content, through: slots)
        #expect(try await slots.content(of: booted.other) == .complete(image(content)))
        #expect(try await slots.content(of: booted) == .empty)
        #expect(disk[booted.other == .a ? "/a" : "/b"].starts(with: content))
        #expect(disk[booted == .a ? "/a" : "/b"] == Self.blank)
    }

    @Test("Programs run from the other slot in a mount namespace of their own, and only once it is complete")
    func runsPrograms() async throws {
        let (slots, commands) = (slots(), RecordedCommands(.exited(1)))
        let runner = InactiveSlotRunner(slots: slots, commands: commands)
        let command = Command("kubeadm", ["upgrade", "node"])
        let writer = try await slots.openInactiveSlot(for: image(bytes(100)))
        #expect(await effectError { try await runner.run(command) }?.code == .ioError)
        await writer.close()
        #expect(commands.lines == [])
        try await write(bytes(100), through: slots)
        #expect(try await runner.run(command).termination == .exited(1))
        let line = try #require(commands.lines.first)
        #expect(
            line.hasPrefix("unshare --mount ") && line.hasSuffix(" /b /run/corbel-inactive-slot kubeadm upgrade node"))
    }

    @Test(
        "A program that the other slot lacks is distinguished from a slot that cannot be mounted",
        arguments: [(Int32(240), EffectError.Code.ioError), (241, .notFound)])
    func missingProgram(status: Int32, code: EffectError.Code) async throws {
        let slots = slots()
        try await write(bytes(100), through: slots)
        let runner = InactiveSlotRunner(slots: slots, commands: RecordedCommands(.exited(status)))
        #expect(await effectError { try await runner.run(Command("kubeadm")) }?.code == code)
    }

    @Test("An image may fill the slot up to its labels, but not beyond")
    func enforcesCapacity() async throws {
        let content = bytes(Self.capacity)
        try await write(content, through: slots())
        #expect(try await slots().content(of: .b) == .complete(image(content)))
        let before = disk["/b"]
        let error = await effectError {
            try await slots().openInactiveSlot(for: image(bytes(Self.capacity + 1)))
        }
        #expect(error?.code == .noSpace)
        #expect(disk["/b"] == before)
    }

    @Test("After a writer is closed, the next one for the same image resumes its work")
    func resumesWrite() async throws {
        let slots = slots()
        let content = bytes(50_000)
        let first = try await slots.openInactiveSlot(for: image(content))
        try await first.write(Array(content[..<30_000]))
        await first.close()
        #expect(try await slots.content(of: .b) == .partial(image(content), durableBytes: 30_000))
        let second = try await slots.openInactiveSlot(for: image(content))
        #expect(try await second.durableBytes() == 30_000)
        try await second.write(Array(content[30_000...]))
        try await second.finish()
        #expect(try await slots.content(of: .b) == .complete(image(content)))
    }

    @Test("A different image starts from the beginning")
    func restartsForAnotherImage() async throws {
        let slots = slots()
        let first = try await slots.openInactiveSlot(for: image(bytes(50_000)))
        try await first.write(bytes(30_000))
        await first.close()
        let second = try await slots.openInactiveSlot(for: image(bytes(50_000, seed: 2), "1.2.0"))
        #expect(try await second.durableBytes() == 0)
        #expect(
            try await slots.content(of: .b) == .partial(image(bytes(50_000, seed: 2), "1.2.0"), durableBytes: 0))
    }

    @Test("Content with the wrong digest is corrupt, and leaves the slot empty")
    func wrongDigest() async throws {
        let slots = slots()
        let content = bytes(20_000)
        let writer = try await slots.openInactiveSlot(for: image(content))
        try await writer.write(bytes(20_000, seed: 9))
        #expect(await effectError { try await writer.finish() }?.code == .corrupt)
        #expect(try await slots.content(of: .b) == .empty)
        try await write(content, through: slots)
        #expect(try await slots.content(of: .b) == .complete(image(content)))
    }

    @Test("A bit that flips while the image is written is detected at the end")
    func flippedBit() async throws {
        let content = bytes(20_000)
        let writer = try await slots().openInactiveSlot(for: image(content))
        try await writer.write(content)
        disk["/b"][12_345] ^= 1
        #expect(await effectError { try await writer.finish() }?.code == .corrupt)
    }

    @Test("An image that the disk cannot read back is written again from the start")
    func unreadableContent() async throws {
        let slots = slots()
        let content = bytes(20_000)
        let writer = try await slots.openInactiveSlot(for: image(content))
        try await writer.write(content)
        disk.damage("/b", at: 0)
        #expect(await effectError { try await writer.finish() }?.code == .ioError)
        try await write(content, through: slots)
        #expect(try await slots.content(of: .b) == .complete(image(content)))
    }

    @Test("An image is finished only with all of its bytes, and accepts no more after that")
    func enforcesImageLength() async throws {
        let content = bytes(20_000)
        let writer = try await slots().openInactiveSlot(for: image(content))
        try await writer.write(Array(content[..<10_000]))
        #expect(await effectError { try await writer.finish() }?.code == .invalid)
        #expect(await effectError { try await writer.write(bytes(10_001)) }?.code == .invalid)
        try await writer.write(Array(content[10_000...]))
        try await writer.finish()
        #expect(await effectError { try await writer.write([1]) }?.code == .invalid)
    }

    @Test("A writer that is cancelled while it verifies an image leaves that to the next one")
    func resumesCancelledVerification() async throws {
        let slots = slots()
        let content = bytes(50_000)
        let writer = try await slots.openInactiveSlot(for: image(content))
        try await writer.write(content)
        await withTaskGroup(of: Void.self) { group in
            group.cancelAll()
            group.addTask { await #expect(throws: CancellationError.self) { try await writer.finish() } }
        }
        await writer.close()
        #expect(try await slots.content(of: .b) == .partial(image(content), durableBytes: 50_000))
        try await write(content, through: slots)
        #expect(try await slots.content(of: .b) == .complete(image(content)))
    }

    @Test("A slot has one writer at a time, and the next can open after it finishes or closes")
    func oneWriter() async throws {
        let slots = slots()
        let content = bytes(1000)
        let first = try await slots.openInactiveSlot(for: image(content))
        #expect(await effectError { try await slots.openInactiveSlot(for: image(content)) }?.code == .busy)
        await first.close()
        try await write(content, through: slots)
        try await write(bytes(1000, seed: 3), through: slots)
    }

    @Test("A description that does not fit in a label is refused")
    func longDescription() async throws {
        var long = image(bytes(10))
        long.version = String(repeating: "1", count: 257)
        #expect(await effectError { try await slots().openInactiveSlot(for: long) }?.code == .invalid)
    }

    @Test(
        "The booted slot is the last one on the kernel's command line",
        arguments: [
            ("corbel.slot=A", Slot.a), ("quiet corbel.slot=B\n", .b), ("corbel.slot=A corbel.slot=B", .b),
            ("corbel.slot=C", nil), ("corbel.slot=a", nil), ("xcorbel.slot=A", nil), ("corbel.slot=", nil), ("", nil),
        ])
    func readsBootedSlot(line: String, slot: Slot?) async throws {
        let slots = slots(booted: line)
        if let slot {
            #expect(try await slots.bootedSlot() == slot)
        } else {
            #expect(await effectError { try await slots.bootedSlot() }?.code == .notFound)
            #expect(await effectError { try await slots.openInactiveSlot(for: image([])) }?.code == .notFound)
        }
    }

    // MARK: Power cuts

    @Test(
        "After a power cut in any write, the slot's label is true, and the next attempt completes the image",
        arguments: [0, 0.3, 0.999, 1])
    func labelSurvivesPowerCut(share: Double) async throws {
        let old = bytes(40_000, seed: 5)
        let new = bytes(45_000, seed: 6)
        try await write(old, "1.0.0", through: slots())
        let start = disk["/b"]
        let before = disk.writeCount
        try await write(new, through: slots())
        let writes = disk.writeCount - before
        #expect(writes > 8)
        for number in 1...writes {
            disk["/b"] = start
            disk.cutPower(inWrite: number, keeping: share)
            await #expect(throws: (any Error).self) { try await write(new, through: slots()) }
            disk.restorePower()
            try await expectTrueLabel(old: old, new: new, number)
            try await write(new, through: slots())
            #expect(try await slots().content(of: .b) == .complete(image(new)))
            #expect(disk["/b"].starts(with: new))
        }
    }

    private func expectTrueLabel(old: [UInt8], new: [UInt8], _ number: Int) async throws {
        switch try await slots().content(of: .b) {
        case .empty: Issue.record("the cut in write \(number) left nothing to resume")
        case .partial(let found, let count):
            #expect(found == image(new))
            #expect(disk["/b"].prefix(Int(count)).elementsEqual(new.prefix(Int(count))))
        case .complete(let found):
            let content = found.version == "1.0.0" ? old : new
            #expect(found == image(content, found.version))
            #expect(disk["/b"].starts(with: content), "write \(number)")
        }
    }

    @Test("A copy of a label that the disk cannot read counts as damaged until it is written again", arguments: [0, 1])
    func unreadableLabel(copy: Int) async throws {
        let (old, new) = (bytes(40_000, seed: 5), bytes(45_000, seed: 6))
        try await write(old, "1.0.0", through: slots())
        disk.damage("/b", at: Self.capacity + copy * SlotLabel.blockSize)
        #expect(try await slots().content(of: .b) == .complete(image(old, "1.0.0")))
        try await write(new, through: slots())
        #expect(try await slots().content(of: .b) == .complete(image(new)))
    }

    @Test("Damage to one copy of a label does not bring back an older image", arguments: [0, 1])
    func damagedLabel(copy: Int) async throws {
        try await write(bytes(40_000, seed: 5), "1.0.0", through: slots())
        let content = bytes(45_000, seed: 6)
        let writer = try await slots().openInactiveSlot(for: image(content))
        let afterOpening = disk["/b"]
        try await writer.write(content)
        try await writer.finish()
        for var device in [afterOpening, disk["/b"]] {
            device[Self.capacity + copy * SlotLabel.blockSize + 100] ^= 1
            disk["/b"] = device
            switch try await slots().content(of: .b) {
            case .complete(let found), .partial(let found, _): #expect(found == image(content))
            case .empty: Issue.record("the other copy is intact")
            }
        }
    }
}
