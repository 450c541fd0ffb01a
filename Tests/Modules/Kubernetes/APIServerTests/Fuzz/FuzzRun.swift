import CorbelAPI
import Glibc
import Testing

/// Runs tests on random input from reproducible seeds. `CORBEL_FUZZ_ROUNDS=1000000` runs longer than a normal
/// test, and `CORBEL_FUZZ_SEED=7` sets the first seed. To reproduce a failure, run its seed with one round.
enum FuzzRun {
    private static let rounds = number("CORBEL_FUZZ_ROUNDS") ?? 1500
    private static let firstSeed = number("CORBEL_FUZZ_SEED") ?? 1

    private static func number(_ name: String) -> UInt64? { getenv(name).flatMap { UInt64(String(cString: $0)) } }

    /// Runs `body` for every seed, until one returns a finding.
    static func run(_ body: (inout SeededGenerator) async throws -> String?) async throws {
        for seed in firstSeed..<firstSeed + rounds {
            var rng = SeededGenerator(seed: seed)
            guard let finding = try await body(&rng) else { continue }
            Issue.record("seed \(seed): \(finding)")
            return
        }
    }
}
