import ArgumentParser
import ClusterControllers
import CorbelAPI
import Effects
import Planning
import Reports

/// `corbel rollout`: follows and controls updates.
struct RolloutCommands: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rollout", abstract: "Follow, pause, resume, abort or revert an update.",
        discussion: """
            `pause` stops before the next host until you resume the update. `abort` ends the update after the hosts \
            in progress. `revert` returns to the previous revision, through another update if \
            hosts have changed. For a cluster, the other commands act on the update that is in progress or has \
            halted, even if a newer one awaits approval.

              corbel rollout status site
              corbel rollout pause site
              corbel rollout revert site
            """,
        subcommands: [Status.self, Pause.self, Resume.self, Abort.self, Revert.self])

    struct Target: ParsableArguments, Sendable {
        @OptionGroup var options: GlobalOptions
        @OptionGroup var waiting: WaitOptions

        @Argument(
            help: "The cluster or update, its kind (such as ec or clusterupdate), or KIND/NAME.",
            completion: .clusters, transform: { try ObjectArgument.clusterOrUpdate($0) })
        var name: String

        @Argument(help: "The name, if the first argument is a kind.")
        var nameAfterKind: String?

        mutating func validate() throws {
            if let nameAfterKind { name = try ObjectArgument.clusterOrUpdate("\(name)/\(nameAfterKind)") }
        }
    }

    struct Status: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show an update host by host, and follow it until it is complete.",
            discussion: """
                The command also returns when the update is paused, or waits for an approval or a maintenance window. \
                With --watch, it keeps running, and shows what the update is waiting for.

                  corbel rollout status site
                  corbel rollout status site --watch
                  corbel rollout status site --no-wait -o json
                """)

        @OptionGroup var target: Target

        @Flag(
            name: .shortAndLong,
            help: "Follow the update until it ends or halts, with no default timeout.")
        var watch = false

        func validate() throws {
            guard !watch || !target.waiting.doesNotWait else {
                throw ValidationError("--watch: cannot be combined with --no-wait")
            }
        }

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.rollout(target, to: watch ? .end : .completion, nil)
        }
    }

    struct Pause: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Pause an update: hosts in progress finish, and no others start.",
            discussion: "  corbel rollout pause site"
        )

        @OptionGroup var target: Target

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.rollout(target, to: .pause, .pause)
        }
    }

    struct Resume: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Resume a paused update, or retry one that has halted.",
            discussion: "  corbel rollout resume site")

        @OptionGroup var target: Target

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.rollout(target, to: .completion, .resume)
        }
    }

    struct Abort: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Abort an update: hosts in progress finish, and the update ends.",
            discussion: """
                An aborted update cannot be resumed. To retry the change, undo it with `corbel rollout \
                revert`, then apply it again.

                  corbel rollout abort site
                """)

        @OptionGroup var target: Target

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.rollout(target, to: .abort, .abort)
        }
    }
}

extension CommandContext {
    /// Performs an action on the current update, if one is given, and follows the update.
    fileprivate func rollout(
        _ target: RolloutCommands.Target, to goal: RolloutGoal, _ action: RolloutAction?
    ) async throws -> Int32 {
        try await connected(target.options) { connection in
            let selection = UpdateSelection(client: connection.client, namespace: connection.namespace)
            // A newer update may await approval while this one is in progress or has halted.
            let found = try await selection.find(target.name) { $0.mayBeUnderWay || $0.phase == .halted }
            if action == .resume, found.phase == .aborted { throw UserFacingError.aborted(found) }
            guard let action, action.patch(found) != nil else {
                let whole = try await connection.registry.completed(found, now: time.now)
                if whole.archiveDigest != nil {
                    progress.event("the forecast is left out: the hub's registry lacks it, or you may not read it")
                }
                return try await follow(whole, to: goal, connection.client, target.options, target.waiting)
            }
            let changed = try await connection.client.amend(found.key) { object in
                let update = ClusterUpdate(object)
                guard !update.isFinal else {
                    throw UserFacingError(
                        "\(update.name) is \(update.phase.rawValue) and can no longer be changed",
                        hint: "run `corbel rollout status \(update.name) -n \(update.namespace)` to see how it ended")
                }
                return action.patch(update)
            }
            return try await follow(
                ClusterUpdate(changed), to: goal, connection.client, target.options, target.waiting)
        }
    }
}
