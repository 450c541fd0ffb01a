import Synchronization

/// A schema that is built when it is first read, and then shared by all copies of its ``ResourceDefinition``.
///
/// The schemas of all kinds take megabytes, and a client, such as the agent or the CLI, reads few of them.
final class LazySchema: Sendable, Hashable {
    private let build: @Sendable () -> Schema
    private let built = AtomicLazyReference<Schema.Box>()

    /// - Parameter build: Must return equal schemas, since threads that read at the same time may each call it.
    init(_ build: @escaping @Sendable () -> Schema) { self.build = build }

    var schema: Schema { (built.load() ?? built.storeIfNil(Schema.Box(build()))).schema }

    static func == (left: LazySchema, right: LazySchema) -> Bool { left === right || left.schema == right.schema }
    /// Adds nothing, so that hashing a definition does not build its schema.
    func hash(into hasher: inout Hasher) {}
}
