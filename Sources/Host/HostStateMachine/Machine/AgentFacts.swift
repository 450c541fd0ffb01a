public import CorbelAPI

/// Which agent runs, as the program `agent-image` of the OS image reports it. That program starts the agent, and starts
/// the previous one again if one on trial fails (`docs/decisions/agent-images.md`).
public struct AgentFacts: Sendable, Hashable {
    /// How far an agent on trial has come.
    public enum Trial: String, Sendable, Hashable {
        /// The agent is replaced unless it confirms within `Defaults.agentStartTimeout` that it is connected.
        case started
        /// The agent is replaced only if it keeps ending.
        case confirmed
    }

    /// Whether `agent-image` has started the agent. An OS image that was built with an earlier release lacks it.
    public var canBeReplaced = false
    /// The digest of the agent image that runs; `nil` for the agent of the OS image.
    public var image: String?
    /// `nil` for the committed agent.
    public var trial: Trial?
    /// The digest of the agent image with which the other slot boots.
    public var imageOfOtherSlot: String?
    /// The digest of the committed agent image, if that is damaged. The agent of the OS image runs instead.
    public var damagedImage: String?
    /// Whether the agent of the OS image runs in place of the committed one, which is damaged or keeps ending.
    public var isStandIn = false
    /// The task whose agent has last failed its trial, and why.
    public var failedTask: String?
    public var failure = ""

    public init() {}

    /// Reads lines of the form `key=value`. Digests have no `sha256:` there.
    public init(report: String) {
        var values: [Substring: String] = [:]
        for line in report.split(separator: "\n") {
            let parts = line.split(separator: "=", maxSplits: 1)
            if parts.count == 2 { values[parts[0]] = String(parts[1]) }
        }
        func digest(_ key: Substring) -> String? {
            values[key].map { "sha256:\($0)" }.flatMap { ImageDigest.isValid($0) ? $0 : nil }
        }
        canBeReplaced = true
        (image, imageOfOtherSlot, damagedImage) = (digest("image"), digest("other"), digest("damaged"))
        isStandIn = damagedImage != nil || digest("failing") != nil
        trial = values["trial"].flatMap(Trial.init(rawValue:))
        (failedTask, failure) = (values["task"], values["failure"] ?? "")
    }

    /// The release of the running agent, with the capabilities that it has on this host.
    public var release: AgentRelease {
        var release = AgentRelease.current
        if !canBeReplaced { release.capabilities.removeAll { $0 == AgentCapability.agentImages.rawValue } }
        return release
    }

    /// Records an operation that has succeeded. Those that restart the agent show only in the next agent's facts.
    mutating func apply(_ operation: AgentOperation) {
        switch operation {
        case .select(let digest, _): imageOfOtherSlot = digest
        case .confirm: trial = .confirmed
        case .commit: trial = nil
        case .download, .startTrial, .revert: break
        }
    }
}

/// A step in the replacement of the agent. A digest of `nil` stands for the agent of the OS image.
public enum AgentOperation: Sendable, Hashable {
    /// Downloads an agent image, and keeps its program.
    case download(reference: String, digest: String)
    /// Names the agent with which the slot that is not booted starts.
    case select(digest: String?, for: Slot)
    /// Puts an agent on trial for a task, and restarts into it.
    case startTrial(digest: String?, task: String)
    /// Reports that the agent on trial is connected.
    case confirm
    /// Makes the agent on trial that of the booted slot.
    case commit
    /// Ends the trial, and restarts into the committed agent.
    case revert

    /// Whether the operation ends the agent that performs it.
    public var restartsAgent: Bool {
        switch self {
        case .startTrial, .revert: true
        case .download, .select, .confirm, .commit: false
        }
    }
}
