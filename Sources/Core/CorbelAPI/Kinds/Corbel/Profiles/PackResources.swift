/// The processors and the memory that a pack needs from all hosts of a cluster together.
public struct PackResources: NestedObject {
    public final class Fields: Sendable {
        public let millicores = Field<Int>(
            "millicores", "Thousandths of a processor.", .range(0...10_000_000), .omitEmpty)
        public let memoryMiB = Field<Int>("memoryMiB", "The memory in MiB.", .range(0...16_777_216), .omitEmpty)
    }

    public static let fields = Fields()
    public var json: JSONValue

    public init(json: JSONValue) { self.json = json }
}
