import CorbelAPI
import Effects
import HostStateMachine
import HostStorage
import Testing

@testable import HostAgent

/// ``TestHost`` booted slot A more than ten minutes ago.
@Suite("A system on trial in which the agent cannot start")
struct TrialRecoveryTests {
    /// Both copies of the boot variables, or the error from reading them.
    private struct Variables: BootLoader {
        var copy: Result<[UInt8], EffectError>

        func readBlock(_ index: Int) async throws -> [UInt8] { try copy.get() }
        func writeBlock(_ index: Int, _ bytes: [UInt8]) async throws {}
    }

    private static let trial = HostJournal.encode([.committed(.b)])
    private static let unmounted = EffectError(.notFound, "the partition is not mounted")

    /// Returns whether the machine restarts after the agent has failed to start.
    private func restarts(_ copy: Result<[UInt8], EffectError>, journal: [UInt8]) async throws -> Bool {
        let host = try TestHost(files: ["/var/lib/corbel/journal": String(decoding: journal, as: UTF8.self)])
        var effects = host.effects
        effects.bootLoader = Variables(copy: copy)
        await TrialRecovery(dataDirectory: "/var/lib/corbel", effects: effects, logger: host.logger).rebootIfNeeded()
        return try await host.power.bootID() != "boot-1"
    }

    @Test(
        "The machine restarts out of a trial, even if only the journal is readable, but not out of a committed slot",
        arguments: [(Slot.b, [], true), (.a, [], false), (.a, trial, false), (nil, trial, true), (nil, [], false)])
    func restartsFromTrial(committed: Slot?, journal: [UInt8], restarts: Bool) async throws {
        let copy = committed.map { Result.success(BootVariables(committed: $0).encode()) } ?? .failure(Self.unmounted)
        #expect(try await self.restarts(copy, journal: journal) == restarts)
    }

    @Test(
        "The machine stays up if both copies of the boot variables are damaged, since nothing counts its restarts",
        arguments: [
            .success([]), .success([UInt8](repeating: 1, count: BootVariables.blockSize)),
            .failure(EffectError(.corrupt, "the file is too short")), .failure(EffectError(.ioError, "a bad sector")),
        ] as [Result<[UInt8], EffectError>])
    func staysUpWithoutBootVariables(copy: Result<[UInt8], EffectError>) async throws {
        #expect(try await !restarts(copy, journal: Self.trial))
    }
}
