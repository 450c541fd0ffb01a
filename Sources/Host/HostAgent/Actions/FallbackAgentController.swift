import Components
import CorbelAPI
import Effects
import HostStateMachine
import HostStorage
import SiteServices

/// Has the previous slot of a control-plane host start this agent, if its own could not lead the site. The host may
/// fall back to that slot at any time (docs/decisions/reserved-namespace.md).
struct FallbackAgentController: Component {
    let name = "agent of the previous slot"
    var interval: Duration? { isDone ? nil : .seconds(30) }
    /// Keeps the program of the OS image as `agent-image add` keeps that of an agent image, and prints its name.
    private static let keepOwnProgram = """
        name=$(nice sha256sum < /usr/bin/corbel-agent | cut -c -64)
        mkdir -p "$0/$name" && cd "$0/$name"
        nice dd if=/usr/bin/corbel-agent of=corbel-agent bs=1M oflag=dsync status=none
        chmod 755 corbel-agent
        echo "$name  corbel-agent" > sha256
        sync corbel-agent sha256 . ..
        printf sha256:%s "$name"
        """

    let executor: ActionExecutor
    let facts: HostFacts
    let report: @Sendable () async -> HostReport?
    /// Whatever replaces the other slot from then on has passed the plan's check of its agent.
    var isDone = false
    /// The checks of the previous agent that have failed.
    var failedChecks = 0

    private var directory: String { "\(executor.configuration.dataDirectory)/agents" }

    mutating func reconcile() async throws {
        guard facts.agent.canBeReplaced, !facts.agent.isStandIn, await isIdle(),
            try await executor.site.mayLeadInReservedNamespace()
        else { return }
        guard case .complete = try await executor.effects.slots.content(of: facts.booted.other) else {
            isDone = true
            return
        }
        let previous = await previousAgent()
        if previous == nil { failedChecks += 1 }
        // The check may time out on a busy host. An agent that never responds could not lead either.
        if previous == nil, failedChecks < 10 { return }
        if previous?.has(.reservedNamespace) != true {
            let digest = try await ownProgram()
            guard await isIdle() else { return }
            try await executor.agents.perform(.select(digest: digest, for: facts.booted.other)) { _ in }
        }
        isDone = true
    }

    /// A task chooses the agent of the other slot itself.
    private func isIdle() async -> Bool { await report().map { $0.task?.phase.isFinal ?? true } ?? false }

    /// Returns `nil` if the agent has not printed its version.
    private func previousAgent() async -> AgentRelease? {
        let effects = executor.effects
        let image = facts.agent.imageOfOtherSlot.map { "\(directory)/\($0.trimmingPrefix("sha256:"))" }
        let command = Command("\(image ?? "/usr/bin")/corbel-agent", ["version", "-o", "json"])
        let result = try? await (image == nil ? effects.inactiveSlot : effects.commands).run(command)
        return (try? JSONValue(parsing: result?.output ?? [])).map { AgentRelease(json: $0) }
    }

    private func ownProgram() async throws -> String {
        if let image = facts.agent.image { return image }
        let command = Command("sh", ["-ec", Self.keepOwnProgram, directory], timeout: .seconds(300))
        let result = try await executor.effects.commands.run(command)
        guard result.isSuccess else {
            throw HostFailure(.commandFailed, "cannot copy the agent: \(result.failureReason)")
        }
        return String(repairing: result.output)
    }
}
