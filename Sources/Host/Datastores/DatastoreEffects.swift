import CorbelAPI
public import Effects
import HostStateMachine

/// The side effects that a ``Datastore`` needs.
public struct DatastoreEffects: Sendable {
    let files: any FileStore
    let commands: any CommandRunner
    let time: any TimeSource
    let httpClient: @Sendable (ClientIdentity) throws -> any HTTPClient

    public init(
        files: any FileStore, commands: any CommandRunner, time: any TimeSource,
        httpClient: @escaping @Sendable (ClientIdentity) throws -> any HTTPClient
    ) {
        self.files = files
        self.commands = commands
        self.time = time
        self.httpClient = httpClient
    }

    /// Runs a client of the datastore, and returns the lines of its output.
    ///
    /// - Throws: ``HostFailure`` (`unavailable`) if it fails.
    @discardableResult
    func lines(of command: Command, named name: String) async throws -> [String] {
        let result = try await commands.run(command)
        guard result.isSuccess else { throw HostFailure(.unavailable, "\(name): \(result.failureReason)") }
        return result.output.split(separator: UInt8(ascii: "\n")).map { String(repairing: $0) }
    }

    /// Copies a snapshot to where a distribution loads it from.
    func stage(snapshot path: String, at target: String) async throws {
        let copy = Command("install", ["-D", "--mode=600", path, target], timeout: .seconds(3600))
        try await lines(of: copy, named: "copy the snapshot")
    }
}
