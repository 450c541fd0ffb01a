import ArgumentParser
import CorbelAPI
import KubeClient
import Packs
import Planning
import Profiles
import Reports
import ResourceClient
import Revisions
import YAML

/// `corbel import`.
struct ImportCommand: TerminalCommand {
    static let configuration = CommandConfiguration(
        commandName: "import", abstract: "Convert a cluster profile that Palette has exported.",
        discussion: """
            Prints the ClusterProfile. Lists on standard error what could not be carried over, and the packs, \
            registries and Secrets that the profile needs.

              corbel import edge-stack.json > edge-stack.yaml
              corbel import edge-stack.json --apply
            """)

    @OptionGroup var options: GlobalOptions

    @Argument(help: "The exported profile as JSON, or -.", completion: .file())
    var file: String

    @Flag(name: .customLong("apply"), help: "Apply the profile instead of printing it.")
    var applies = false

    func run(in context: CommandContext) async throws -> Int32 {
        let text = try await context.text(ofFile: file)
        let converted: PaletteProfile
        do {
            converted = try PaletteProfile(export: try JSONValue(parsing: text))
        } catch {
            throw UserFacingError(
                "\(file): \(error)", hint: "pass the JSON file that Palette's \"Export profile\" saves")
        }
        for warning in converted.warnings { context.progress.event("warning: \(warning)") }
        for prerequisite in converted.prerequisites { context.progress.event("needs \(prerequisite)") }
        guard applies else {
            for problem in ProfileResolver.validate(converted.profile) {
                context.progress.event("correct before you apply: \(problem.fieldError)")
            }
            context.terminal.writeResult(
                options.output.render(converted.profile.json, text: converted.profile.json.yamlText))
            return 0
        }
        let applied = try await context.connected(options) { connection in
            var profile = Unstructured(converted.profile)
            profile.namespace = connection.namespace
            return try await connection.discovering().client.apply(profile, by: ObjectApplier.fieldManager)
        }
        let line = "clusterprofile.\(APIGroup.corbel)/\(applied.name) applied\n"
        context.terminal.writeResult(options.output.render(applied.json, text: line))
        return 0
    }
}
