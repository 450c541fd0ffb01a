/// The size, disk, network and image of the machines of a pool: its `machineTemplate`.
public struct InstanceTemplate: NestedObject {
    public final class Fields: Sendable {
        public let image = Field<String>(
            "image", "The provider's name for a disk with Corbel's OS image.", .length(1...1024), .required)
        public let network = Field<String>(
            "network", "The provider's name for the network or subnet.", .length(1...1024), .required)
        public let cpus = Field<Int?>("cpus", "The number of processors.", .range(1...1024))
        public let memoryMiB = Field<Int?>("memoryMiB", "The memory in MiB.", .range(256...16_777_216))
        public let instanceType = Field<String?>(
            "instanceType", "A cloud's name for the size, such as m5.large.", .length(1...128))
        public let diskGiB = Field<Int?>(
            "diskGiB", "The size of the disk in GiB. If unset, that of the image.", .range(1...65536))
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}
