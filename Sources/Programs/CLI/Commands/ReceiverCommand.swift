import ArgumentParser
import CorbelAPI
import Effects
import KubeClient
import Planning
import Reports
import ResourceClient

/// `corbel receiver`.
struct ReceiverCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "receiver", abstract: "List and test the destinations of alerts and update events.",
        discussion: """
            An AlertReceiver is created with `corbel apply`, and removed with `corbel delete receiver NAME`.

              corbel receiver list
              corbel receiver test on-call
            """, subcommands: [List.self, Test.self])

    struct List: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "List the project's receivers, and why deliveries fail.", discussion: "  corbel receiver list")

        @OptionGroup var options: GlobalOptions

        func run(in context: CommandContext) async throws -> Int32 {
            let receivers = try await context.connected(options) {
                try await $0.client.list(AlertReceiver.self, namespace: $0.namespace)
            }
            context.show(receivers, options.output, ["Name", "Type", "URL", "Pending", "Last attempt"]) { receiver in
                let result = receiver.condition(.ready).map { $0.status == .isTrue ? "delivered" : $0.message }
                return [
                    receiver.name, receiver.channel.rawValue, receiver.url, String(receiver.pendingCount),
                    result ?? "none yet",
                ]
            }
            return 0
        }
    }

    struct Test: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Have the hub send a test notification, and wait for the result.",
            discussion: "  corbel receiver test on-call")

        @OptionGroup var options: GlobalOptions

        @Argument(help: "The AlertReceiver.")
        var name: String

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { connection in
                let key = AlertReceiver.key(namespace: connection.namespace, name: name)
                let request = context.time.now.rfc3339Micro
                _ = try await connection.client.amend(key, by: ObjectApplier.fieldManager) { _ in
                    AlertReceiver.mergePatch { $0.testRequest = request }
                }
                let waiter = ObjectWaiter(
                    client: connection.client, time: context.time, progress: context.progress, timeout: .seconds(120),
                    awaited: "been tested")
                let tested = try await waiter.wait(for: key) { object -> AlertReceiver? in
                    guard let object else { throw UserFacingError("the receiver \(key.name) has been deleted") }
                    return AlertReceiver(object).awaitsTest ? nil : AlertReceiver(object)
                }
                if let failure = tested.testFailure { throw UserFacingError("the test has failed: \(failure)") }
                context.report("accepted the test", tested, options.output)
                return 0
            }
        }
    }
}
