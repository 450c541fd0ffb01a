import Components
import CorbelAPI
import Effects
import HostStateMachine
import HostStorage

/// The agent's side of the supervision of a trial by the system's first program, `init`. That restarts a machine on
/// trial unless the agent shows that it runs, and leaves a note on how far the boot got.
struct TrialMonitor: Component {
    let name = "trial monitor"
    /// Exists from the start of a trial boot until the slot is committed.
    private static let trial = "/run/corbel-trial"
    /// `init` removes it once in each validation timeout, and restarts the machine if it is missing.
    private static let signOfLife = "/run/corbel-trial-alive"
    private static let watchdogStatus = "/sys/class/watchdog/watchdog0/bootstatus"
    /// `WDIOF_CARDRESET` in linux/watchdog.h: the watchdog caused the last reset.
    private static let resetByWatchdog = 0x20

    let effects: HostEffects
    let record: StateStore
    var isCommitted: @Sendable () async -> Bool = { false }
    var interval: Duration? = .seconds(5)

    /// Contains `started`, or `agent` once the agent has failed.
    private var note: String { record.path(of: .trialBoot) }

    /// Returns how the last boot on trial ended. Call it before the first pass, which may remove the note.
    func lastFailedBoot() async -> FailedBoot {
        let status = await word(in: Self.watchdogStatus).flatMap { Int($0) } ?? 0
        if status & Self.resetByWatchdog != 0 { return .watchdog }
        guard let word = await word(in: note) else { return .neverStarted }
        return word == "agent" ? .withoutAgent : .restarted
    }

    mutating func reconcile() async throws {
        if try await effects.files.exists(Self.trial), await !isCommitted() {
            return try await effects.files.writeDurably(Self.signOfLife, [], mode: 0o600)
        }
        try await effects.files.remove(Self.trial)
        try await effects.files.remove(note)
        interval = nil
    }

    /// Returns the content of a file without white space; `nil` if it cannot be read.
    private func word(in path: String) async -> String? {
        guard let bytes = try? await effects.files.read(path, limit: 4096) else { return nil }
        return String(repairing: bytes).filter { !$0.isWhitespace }
    }
}
