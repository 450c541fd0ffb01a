import ArgumentParser
import CorbelAPI
import KubeClient
import Operations

extension ClusterCommand {
    /// `corbel cluster add-profile`.
    struct AddProfile: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "add-profile", abstract: "Add profiles to a cluster, and roll them out.",
            discussion: """
                The command shows the plan, and your confirmation approves the update. If the cluster has a profile \
                already, it gets the version that you name.
                  corbel cluster add-profile shop-1 web:1.0.0
                  corbel cluster add-profile shop-1 tills --set lanes=4
                """)

        @OptionGroup var edit: ClusterEditOptions

        @Argument(help: "The cluster.", completion: .clusters)
        var cluster: String

        @Argument(help: ArgumentHelp("The profiles.", valueName: "name[:version]"), completion: .profiles)
        var profiles: [String]

        @OptionGroup var variables: VariableOptions

        func run(in context: CommandContext) async throws -> Int32 {
            try await edit.run("Update \(cluster)?", on: cluster, in: context) { changed, client in
                try await changed.add(
                    profiles: profiles, variables: variables.values.dictionary, secrets: variables.secrets, with: client
                )
            }
        }
    }

    /// `corbel cluster remove-profile`.
    struct RemoveProfile: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove-profile", abstract: "Remove add-on profiles from a cluster, with their objects.",
            discussion: """
                The command shows the plan, and your confirmation approves the update.
                  corbel cluster remove-profile shop-1 web
                """)

        @OptionGroup var edit: ClusterEditOptions

        @Argument(help: "The cluster.", completion: .clusters)
        var cluster: String

        @Argument(help: "The names of the profiles.", completion: .profiles)
        var profiles: [String]

        func run(in context: CommandContext) async throws -> Int32 {
            try await edit.run("Update \(cluster)?", removes: true, on: cluster, in: context) { changed, client in
                try await changed.remove(profiles: profiles, with: client)
            }
        }
    }
}
