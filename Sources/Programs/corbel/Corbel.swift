import ArgumentParser
import CLI

/// The root command. The subcommands are in the module `CLI`.
@main
struct Corbel: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "corbel",
        abstract: "Run Kubernetes on bare-metal edge sites, as one fleet whose sites keep running on their own.",
        groupedSubcommands: CorbelCommands.groups)

    static func main() async { await CorbelProgram.run(Self.self) }
}
