public import HostStateMachine

/// What `corbel image kubernetes` puts into the image of a distribution.
public struct ImageRecipe: Sendable {
    /// Where a host has its active image.
    static let root = "/run/corbel-kubernetes/active"

    /// The programs that the user provides, for `/usr/bin`.
    public var programs: [String]
    /// The program that prints the version of Kubernetes with `--version`.
    public var versionProgram: String
    /// A snap that the user provides, the directory that receives a part of it, and that part.
    public var snap: (file: String, directory: String, members: [String])?
    /// Whether the image has to contain containerd, because the distribution is tested only with a recent one.
    public var needsRuntime = false
    /// The container image that the distribution reads without containerd, so that no registry of Corbel's can serve
    /// it: the last part of its repository. It has containerd and runc in `bin`.
    public var runtimeImage: String?
    /// Scripts, and `kubelet.service`, which is the name of the unit that runs the node in every distribution.
    public var files: [HostFile] = []
    /// The targets of symbolic links, by their paths.
    public var links: [String: String] = [:]
}
