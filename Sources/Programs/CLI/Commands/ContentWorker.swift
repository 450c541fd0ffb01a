import ArgumentParser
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

    func run() async throws { try await HubWorker.serve() }
}
