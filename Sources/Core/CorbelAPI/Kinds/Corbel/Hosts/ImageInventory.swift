/// The software that the builder has found in an image file. It is part of that file, and
/// plans check it. An image from an earlier release of Corbel has an empty inventory.
public struct ImageInventory: NestedObject {
    public final class Fields: Sendable {
        public let programs = Field<[String]?>("programs", "The names of the programs in the usual directories.")
        public let packages = Field<[String]?>(
            "packages", "The name and the version of each package, with a space between. Absent without dpkg or rpm.")
        public let kernelModules = Field<[String]?>(
            "kernelModules", "The loadable and built-in modules, with underscores. Absent without a kernel.")
        public let hasKernelHeaders = Field<Bool?>(
            "kernelHeaders", "Whether the image has the headers of its kernel. Absent without a kernel.")
        public let containerd = Field<String?>("containerd", "The version of containerd.")
        public let runc = Field<String?>("runc", "The version of runc.")
        public let etcd = Field<String?>("etcd", "The version of etcd that the image's kubeadm deploys by default.")
        public let etcdTools = Field<String?>("etcdTools", "The version of the program `etcd`, which restores use.")
        public let agent = Field<AgentRelease?>("agent", "The agent in an OS image or an agent image.")
        public let packageType = Field<String?>("packageType", "The format of the packages: `deb` or `rpm`.")
        public let distribution = Field<String?>("distribution", "The Linux distribution, such as `debian-12`.")
        public let sourcePackages = Field<[String: String]>(
            "sourcePackages", "The name and the version of a package's source, if one differs from its own.",
            .omitEmpty)
        public let recipe = Field<[String]?>(
            "recipe", "The options with which `corbel image build` builds an OS image again, each as `--NAME[=VALUE]`.")
        public let containerfileDigest = Field<String?>("containerfileDigest", "The digest of its Containerfile.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// The version of each package, and of the agent, by name.
    public var versions: [String: String] {
        let rows = (self.packages ?? []).map { $0.split(separator: " ").map(String.init) }.filter { $0.count == 2 }
        var versions = Dictionary(rows.map { ($0[0], $0[1]) }) { first, second in "\(first), \(second)" }
        versions["corbel-agent"] = self.agent?.version
        return versions
    }

    /// Returns the name of a module as the kernel writes it. modprobe takes hyphens and underscores as the same.
    public static func moduleName(_ name: some StringProtocol) -> String { String(name.map { $0 == "-" ? "_" : $0 }) }
}
