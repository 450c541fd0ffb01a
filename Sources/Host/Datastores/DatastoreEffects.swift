public import Effects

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
}
