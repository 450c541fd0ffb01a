import ArgumentParser
import CorbelAPI
import KubeClient
import Operations
import Reports
import ResourceClient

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

    /// `corbel cluster upgrade`.
    struct Upgrade: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Move a cluster to the newest versions of its profiles.",
            discussion: """
                The command shows the plan, and your confirmation approves the update. To create a profile's next \
                version with newer packs, run `corbel profile upgrade`.
                  corbel cluster upgrade shop-1 --dry-run
                  corbel cluster upgrade shop-1 web
                """)

        @OptionGroup var edit: ClusterEditOptions

        @Argument(help: "The cluster.", completion: .clusters)
        var cluster: String

        @Argument(help: "The names of the profiles. (default: all)", completion: .profiles)
        var profiles: [String] = []

        @Flag(help: "Also apply the changes that were reverted in this cluster.")
        var includeReverted = false

        @OptionGroup var variables: VariableOptions

        func run(in context: CommandContext) async throws -> Int32 {
            try await edit.run("Update \(cluster)?", on: cluster, in: context) { changed, client in
                let all = try await client.list(ClusterProfile.self, namespace: changed.namespace)
                let used = changed.profiles.compactMap { $0.profile(among: all)?.profileName }
                if let unknown = profiles.first(where: { !used.contains($0) }) {
                    throw UserFacingError(
                        "\(cluster) has no profile \(unknown)", hint: "its profiles are \(used.joined(separator: ", "))"
                    )
                }
                let newer = changed.successors(among: all).filter {
                    profiles.isEmpty || profiles.contains($0.profileName)
                }
                if newer.isEmpty {
                    context.progress.event("no profile has a newer version; `corbel profile outdated` checks the packs")
                }
                if includeReverted { changed.includeRevertedChanges() }
                try await changed.add(
                    profiles: newer.map { "\($0.profileName):\($0.version)" }, variables: variables.values.dictionary,
                    secrets: variables.secrets, with: client)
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
