import CorbelAPI
import Effects
import EffectsLinux
import HostLinux
import HostStateMachine
import TestSupport
import Testing

/// Tests of `grub.cfg`, run by GRUB's own emulator from a disk in a file.
@Suite("Boot loader script")
struct GrubScriptTests {
    /// The flags that the agent writes for a slot.
    private static let flags = [
        BootVariables.SlotFlags(triesLeft: 9, isSuccessful: true), .init(triesLeft: 1, isSuccessful: true),
        .init(isSuccessful: true), .init(isFailed: true), .init(), .init(triesLeft: 1),
    ]

    /// Covers every state that the agent writes, with the newer copy in either place, and the older one intact or
    /// never written.
    @Test("The script starts the slot that BootChoice picks, and counts alike", arguments: Slot.allCases, Slot.allCases)
    func agreesWithBootChoice(committed: Slot, first: Slot) async throws {
        try await BootDisk.with { disk in
            for (index, (a, b)) in Self.flags.flatMap({ a in Self.flags.map { (a, $0) } }).enumerated() {
                let older = BootBlocks.initial(committed: committed).first
                let newer = BootVariables(sequence: 9 + UInt64(index), committed, first, a, b).encode()
                let blocks = [
                    BootBlocks(first: newer, second: older), .init(first: older, second: newer),
                    .init(first: newer, second: []),
                ][index % 3]
                try await disk.expectChoice(blocks)
            }
        }
    }

    @Test("Copies are ordered by sequence number, compared as numbers, not as text")
    func comparesSequencesNumerically() async throws {
        try await BootDisk.with { disk in
            let nine = BootVariables(sequence: 9, .a, .a, Self.flags[0], .init()).encode()
            let ten = BootVariables(sequence: 10, .a, .b, Self.flags[0], .init(triesLeft: 2)).encode()
            try await disk.expectChoice(BootBlocks(first: nine, second: ten))
            try await disk.expectChoice(BootBlocks(first: ten, second: nine))
        }
    }

    @Test("The script starts slot A if both copies are damaged")
    func bootsSlotAWithoutVariables() async throws {
        try await BootDisk.with { disk in try await disk.expectChoice(BootBlocks(first: [], second: [])) }
    }

    @Test("A slot that cannot be loaded loses its remaining tries, and the other slot starts")
    func skipsUnloadableSlot() async throws {
        try await BootDisk.with { disk in
            let trial = BootVariables(sequence: 5, .a, .b, Self.flags[0], .init(triesLeft: 3))
            try await disk.write(BootBlocks(first: trial.encode(), second: []))
            #expect(try await disk.start(unloadable: .b) == [.b, .a])
            #expect(try await disk.read().current?.b == .init())
            var good = BootVariables(sequence: 6, .b, .b, Self.flags[0], Self.flags[0])
            try await disk.write(BootBlocks(first: good.encode(), second: []))
            #expect(try await disk.start(unloadable: .b) == [.b, .a])
            (good.a.triesLeft, good.b.triesLeft) = (8, 8)
            #expect(try await disk.read().current == good)
        }
    }

    @Test("A slot's start.cfg can change the rules, such as falling back after fewer boots")
    func runsStartScript() async throws {
        try await BootDisk.with { disk in
            let variables = BootVariables(sequence: 5, .b, .b, Self.flags[0], .init(triesLeft: 6, isSuccessful: true))
            try await disk.write(BootBlocks(first: variables.encode(), second: []))
            let rules = """
                if [ "$1: $b$b_tries" = "B: successful4" ]; then
                    set_tries B 9
                    load A
                fi
                """
            try await disk.write(startScript: rules, to: .b)
            #expect(try await disk.start() == [.b])
            // If the other one cannot be loaded, this slot boots after all.
            #expect(try await disk.start(unloadable: .a) == [.a, .b])
            #expect(try await disk.read().current?.b == Self.flags[0])
        }
    }

    @Test(
        "A system starts despite errors in its start.cfg",
        arguments: ["", "if [", "}", "function start {", "unknown", "source /missing", "set device="])
    func toleratesBrokenStartScript(mistake: String) async throws {
        try await BootDisk.with { disk in
            try await disk.write(BootBlocks.initial(committed: .a))
            try await disk.write(startScript: "set_tries A 5\n" + mistake, to: .a)
            #expect(try await disk.start() == [.a])
            #expect(try await disk.read().current?.a.triesLeft == 5)
        }
    }

    @Test("A trial ends if the slot's start.cfg never starts the system")
    func endsTrialWithStuckStartScript() async throws {
        try await BootDisk.with { disk in
            let trial = BootVariables(sequence: 5, .a, .b, Self.flags[0], .init(triesLeft: 2))
            try await disk.write(BootBlocks(first: trial.encode(), second: []))
            // The emulator ends, as if the machine had restarted.
            try await disk.write(startScript: "exit", to: .b)
            #expect(try await [disk.start(), disk.start(), disk.start()] == [[], [], [.a]])
        }
    }

    @Test("After a kernel that loads but does not start, the other slot gets a new boot", arguments: [true, false])
    func neverLoadsTwoKernels(isGood: Bool) async throws {
        try await BootDisk.with { disk in
            let flags = BootVariables.SlotFlags(triesLeft: 3, isSuccessful: isGood)
            let variables = BootVariables(sequence: 5, isGood ? .b : .a, .b, Self.flags[0], flags)
            try await disk.write(BootBlocks(first: variables.encode(), second: []))
            #expect(try await disk.start(unloadable: .b, loadsKernel: true) == [.b])
            #expect(try await disk.start() == [.a])
        }
    }
}

extension BootVariables {
    fileprivate init(sequence: UInt64, _ committed: Slot, _ first: Slot, _ a: SlotFlags, _ b: SlotFlags) {
        self.init(committed: committed)
        self.sequence = sequence
        self.first = first
        self.a = a
        self.b = b
    }
}

/// A disk like a machine's, with the boot loader's script in the first partition. The slots have no file systems.
private struct BootDisk {
    private static let script = packageDirectory + "/Sources/Host/ImageBuilder/Assets/grub.cfg"

    let directory: String
    private let files = LinuxFiles()

    static func with(_ body: (BootDisk) async throws -> Void) async throws {
        try await ScratchDirectory.with { directory in
            let disk = BootDisk(directory: directory)
            try await disk.make()
            try await body(disk)
        }
    }

    private var loader: GrubBootLoader {
        GrubBootLoader(
            directory: directory + "/corbel", files: files, devices: LinuxDevices(), mountTable: directory + "/mounts")
    }

    private func make() async throws {
        try await files.makeDirectory(directory + "/corbel", mode: 0o700)
        try await files.writeDurably(directory + "/devices", Array("(hd0) \(directory)/disk\n".utf8), mode: 0o600)
        try await files.writeDurably(directory + "/mounts", Array("disk \(directory) vfat\n".utf8), mode: 0o600)
        try await run("truncate", ["--size=5M", "disk"])
        try await run("sfdisk", ["disk"], input: "label: gpt\nsize=1M\nsize=1M\nsize=1M\n")
        try await format(Self.bootPartition, with: "corbel")
        // From GRUB 2.12 on, the emulator has a `linux` of its own, and a function cannot replace a command.
        let script = try await run("sed", ["s/if linux /if LINUX /", Self.script])
        try await run("mcopy", ["-i", Self.bootPartition, "-", "::/corbel/real.cfg"], input: script)
    }

    private static let bootPartition = "disk@@1M"

    /// Creates a FAT file system with one directory.
    private func format(_ partition: String, with name: String) async throws {
        try await run("mformat", ["-i", partition, "-T", "2048", "::"])
        try await run("mmd", ["-i", partition, "::/\(name)"])
    }

    /// Creates a file system with this `start.cfg` in a slot.
    func write(startScript: String, to slot: Slot) async throws {
        let partition = slot == .a ? "disk@@2M" : "disk@@3M"
        try await files.writeDurably(directory + "/start.cfg", Array((startScript + "\n").utf8), mode: 0o600)
        try await format(partition, with: "boot")
        try await run("mcopy", ["-i", partition, "start.cfg", "::/boot/start.cfg"])
    }

    func write(_ blocks: BootBlocks) async throws {
        for (index, block) in [blocks.first, blocks.second].enumerated() {
            let name = "boot-\(index).env"
            if block.isEmpty {
                let zeros = [UInt8](repeating: 0, count: 4096)
                try await files.writeDurably("\(directory)/corbel/\(name)", zeros, mode: 0o600)
            } else {
                try await loader.writeBlock(index, block)
            }
            try await run("mcopy", ["-o", "-i", Self.bootPartition, "corbel/\(name)", "::/corbel/\(name)"])
        }
    }

    func read() async throws -> BootBlocks {
        for name in ["boot-0.env", "boot-1.env"] {
            try await run("mcopy", ["-n", "-i", Self.bootPartition, "::/corbel/\(name)", "corbel/\(name)"])
        }
        return BootBlocks(first: try await loader.readBlock(0), second: try await loader.readBlock(1))
    }

    /// Runs the script in GRUB.
    ///
    /// - Returns: The slots whose kernels it tried to load, up to the first that could be loaded.
    func start(unloadable: Slot? = nil, loadsKernel: Bool = false) async throws -> [Slot] {
        let harness = """
            function LINUX {
                echo "load $1 $5"
                if [ "$5" != "corbel.slot=\(unloadable?.rawValue ?? "")" ]; then exit; fi
                \(loadsKernel)
            }
            source $prefix/real.cfg
            """
        try await files.writeDurably(directory + "/grub.cfg", Array((harness + "\n").utf8), mode: 0o600)
        try await run("mcopy", ["-o", "-i", Self.bootPartition, "grub.cfg", "::/corbel/grub.cfg"])
        let output = try await run("grub-emu", ["-d", "/corbel", "-m", "devices", "-r", "hd0,gpt1"])
        return Slot.allCases.reduce(into: [(place: String.Index, slot: Slot)]()) { found, slot in
            let line = "load (hd0,\(slot == .a ? "gpt2" : "gpt3"))/boot/vmlinuz corbel.slot=\(slot.rawValue)"
            found += output.ranges(of: line).map { ($0.lowerBound, slot) }
        }.sorted { $0.place < $1.place }.map(\.slot)
    }

    /// Runs GRUB, and expects the outcome that the state machine and the simulator expect.
    func expectChoice(_ blocks: BootBlocks) async throws {
        try await write(blocks)
        let choice = BootChoice.choose(blocks)
        let started = try await start()
        #expect(started == [choice.slot], "\(String(describing: blocks.current))")
        #expect(try await read().current == choice.write?.variables ?? blocks.current)
    }

    @discardableResult
    private func run(_ program: String, _ arguments: [String], input: String = "") async throws -> String {
        var environment = Command.plainEnvironment
        environment["MTOOLS_SKIP_CHECK"] = "1"
        let command = Command(
            program, arguments, environment: environment, workingDirectory: directory, input: Array(input.utf8))
        let result = try await SubprocessRunner().run(command)
        let output = String(decoding: result.output + result.errorOutput, as: UTF8.self)
        try #require(result.isSuccess, "\(program): \(output)")
        return output
    }
}
