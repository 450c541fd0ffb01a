import CorbelAPI
import Effects
import HostStateMachine
import Testing

@testable import HostAgent
@testable import HostStorage

@Suite("What the agent finds when it starts")
struct HostFactsReaderTests {
    /// Boot variables whose first copy the disk cannot read.
    private struct DamagedBootLoader: BootLoader {
        func readBlock(_ index: Int) async throws -> [UInt8] {
            if index == 0 { throw EffectError(.ioError, "cannot read boot-0.env: a bad sector") }
            return BootVariables(committed: .b).encode()
        }

        func writeBlock(_ index: Int, _ bytes: [UInt8]) async throws {}
    }

    @Test("A copy of the boot variables that the disk cannot read does not keep the agent from starting")
    func unreadableBootVariables() async throws {
        var host = try TestHost()
        host.bootLoader = DamagedBootLoader()
        let record = StateStore(directory: "/var/lib/corbel", files: host.files)
        let reader = HostFactsReader(effects: host.effects, record: record, address: TestHost.address)
        let blocks = try await reader.facts().bootBlocks
        #expect(blocks.current?.committed == .b)
        #expect(blocks.isDamaged, "the state machine writes the other copy again")
    }

    /// Boot variables whose partition is not mounted.
    private struct MissingBootLoader: BootLoader {
        func readBlock(_ index: Int) async throws -> [UInt8] { throw EffectError(.notFound, "there is no boot-0.env") }
        func writeBlock(_ index: Int, _ bytes: [UInt8]) async throws {}
    }

    @Test(
        "Ten minutes after the boot, a good system starts without the boot variables; one on trial never does",
        arguments: [([], true), ([.committed(.a)], true), ([.committed(.b)], false)] as [([JournalEntry], Bool)])
    func missingBootVariables(journal: [JournalEntry], starts: Bool) async throws {
        let text = String(decoding: HostJournal.encode(journal), as: UTF8.self)
        var host = try TestHost(files: ["/var/lib/corbel/journal": text])
        host.bootLoader = MissingBootLoader()
        let record = StateStore(directory: "/var/lib/corbel", files: host.files)
        let reader = HostFactsReader(effects: host.effects, record: record, address: TestHost.address)
        let facts = try? await reader.facts()
        #expect((facts != nil) == starts)
        #expect(facts?.bootBlocks.current == nil)
    }
}
