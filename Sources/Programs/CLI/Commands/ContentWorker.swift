import ArgumentParser
import EffectsLinux
import Hub

/// `corbel content-worker`: one of the hub's `Workers`.
struct ContentWorker: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: HubWorker.command, abstract: "Unpack and resolve content for the hub.",
        discussion: """
            The hub starts this command with limits, and with a socket as its standard input.

              corbel content-worker
            """,
        shouldDisplay: false)

    @Flag(help: "Run at the lowest priority.")
    var background = false

    func run() async throws {
        if background { CurrentExecutable.lowerPriority() }
        try await HubWorker.serve()
    }
}
