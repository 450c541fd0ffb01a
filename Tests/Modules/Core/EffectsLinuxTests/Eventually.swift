import EffectsLinux
import Testing

/// Waits until a condition holds; fails after a minute.
func eventually(_ what: String, _ holds: () async throws -> Bool) async throws {
    for _ in 0..<3000 {
        if try await holds() { return }
        try await SystemClock().sleep(for: .milliseconds(20))
    }
    Issue.record("\(what): not within a minute")
}
