public import CorbelAPI
public import Effects
import ImageFormat

/// Builds an agent image of the program `corbel-agent` (`docs/decisions/agent-images.md`). It needs no root.
public struct AgentImageBuilder: Sendable {
    /// The absolute path of the program.
    private let program: String
    /// What the program states about itself.
    public let release: AgentRelease

    /// Runs the program to learn its version.
    ///
    /// - Throws: `invalid` if it is no agent that runs on this machine and that can be replaced in its turn.
    public init(program: String, commands: any CommandRunner) async throws {
        guard let output = try? await commands.run(Command(program, AgentRelease.arguments)).output else {
            throw EffectError(
                .invalid,
                "\(program) cannot be run: name the program corbel-agent for this machine, not a directory or a "
                    + "package, and make it executable with `chmod +x`")
        }
        guard let release = AgentRelease(output: String(repairing: output)) else {
            throw EffectError(
                .invalid,
                "`\(program) version -o json` prints no version: name a corbel-agent that is built for this machine")
        }
        guard release.has(.agentImages) else {
            throw EffectError(
                .invalid,
                "\(program) has the version \(release.version), which cannot be replaced by an agent image: "
                    + "name a later agent")
        }
        self.program = program
        self.release = release
    }

    /// Writes the image.
    public func build(with writer: ImageWriter) async throws -> BuiltImage {
        try await writer.tools.check(["mksquashfs"])
        return try await writer.withTree { tree, _ in
            try await tree.install(program, as: SystemSetup.agentPath, mode: "755")
            var inventory = ImageInventory()
            inventory.agent = release
            // Without the time of the build, the same program yields the same image.
            return try await writer.write(tree, inventory: inventory, options: ["-all-root", "-all-time", "0"])
        }
    }
}

extension AgentRelease {
    /// The arguments with which an agent prints its release.
    static let arguments = ["version", "-o", "json"]

    /// Returns `nil` unless the output has a semantic version.
    init?(output: String) {
        guard let json = try? JSONValue(parsing: Array(output.utf8)) else { return nil }
        self.init(json: json)
        if SemanticVersion(self.version) == nil { return nil }
    }
}
