import Components
import ContentDistribution
import CorbelAPI
import Effects
import HostStateMachine
import ImageFormat
import Logging
import OCI
import Registry

/// The agent images of the host, which the OS image's program `agent-image` keeps and starts
/// (docs/decisions/agent-images.md).
struct AgentImages: Sendable {
    private static let program = "/usr/lib/corbel/agent-image"
    private static let report = "/run/corbel-agent/report"

    let commands: any CommandRunner
    let downloader: ImageDownloader
    /// The directory of the host's cache.
    let cacheDirectory: String

    /// Reads what `agent-image` has noted when it started this agent.
    static func facts(in files: any FileReader) async throws -> AgentFacts {
        guard try await files.exists(report) else { return AgentFacts() }
        return AgentFacts(report: String(repairing: try await files.read(report, limit: 16 << 10)))
    }

    func perform(_ operation: AgentOperation, progress: @escaping @Sendable (Int) async -> Void) async throws {
        switch operation {
        case .download(let reference, let text):
            try await downloader.download(reference, digest: text, kind: .agent, progress: progress)
            let digest = try ImageDownloader.digest(text)
            let file = Registry.path(ofBlob: digest, in: ContentItem.Area.systems.repository, below: cacheDirectory)
            try await run("add", digest.hexadecimal, file)
        case .select(let digest, let slot): try await run("select", try Self.name(of: digest), slot.rawValue)
        case .startTrial(let digest, let task): try await run("try", try Self.name(of: digest), task)
        case .confirm: try await run("confirm")
        case .commit: try await run("commit")
        case .revert: try await run("revert")
        }
    }

    private static func name(of digest: String?) throws -> String {
        try digest.map { try ImageDownloader.digest($0).hexadecimal } ?? "os"
    }

    private func run(_ arguments: String...) async throws {
        let result = try await commands.run(Command(Self.program, arguments, timeout: .seconds(300)))
        guard result.isSuccess else {
            throw HostFailure(.commandFailed, "agent-image \(arguments[0]) has failed: \(result.failureReason)")
        }
    }
}

/// Downloads the host's agent image again if that is damaged, and restarts into it. Until then, the agent of the OS
/// image runs.
struct AgentImageController: Component {
    let name = "agent image"
    let deadline = PassDeadline.transfer
    var interval: Duration? { damaged == nil ? nil : .seconds(10) }

    let executor: ActionExecutor
    var damaged: String?
    let report: @Sendable () async -> HostReport?

    mutating func reconcile() async throws {
        // A task installs the agent of its own target.
        guard let digest = damaged, let report = await report(), report.task?.phase.isFinal ?? true else { return }
        if report.running?.agentDigest == digest {
            executor.logger.warning("fetching a damaged agent image again", metadata: ["digest": "\(digest)"])
            let reference = report.running?.agentImage ?? digest
            try await executor.agents.perform(.download(reference: reference, digest: digest)) { _ in }
            // Without a trial, this only restarts into the committed agent.
            try await executor.agents.perform(.revert) { _ in }
        }
        damaged = nil
    }
}
