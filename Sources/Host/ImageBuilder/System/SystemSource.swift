import Effects
import OCI

/// Where the files of a system come from.
enum SystemSource: Equatable {
    /// A root tree, by its absolute path.
    case tree(String)
    /// A container image, as skopeo names it (containers-transports(5)).
    case image(String)
    /// A Containerfile, by its absolute path.
    case containerfile(String)

    /// The transports whose names are passed to skopeo as they are.
    private static let transports = ["docker://", "docker-daemon:", "containers-storage:", "oci:", "oci-archive:"]

    /// - Parameters:
    ///   - text: What the user has written.
    ///   - path: `text` as an absolute path.
    init(_ text: String, path: String, files: any FileReader, tools: RequiredTools) async throws {
        let path = try RootTree.resolve(path, below: "")
        switch try await files.entry(at: path)?.kind {
        case .directory?:
            self = try await files.exists("\(path)/oci-layout") ? .image("oci:\(path)") : .tree(path)
        case _?:
            let isLayout =
                (try? await tools.run("tar", ["--list", "--file", path, "--wildcards", "*oci-layout"])) != nil
            self = .image("\(isLayout ? "oci-archive" : "docker-archive"):\(path)")
        case nil where Self.transports.contains(where: { text.hasPrefix($0) }):
            self = .image(text)
        case nil:
            guard text.contains(":"), var name = ImageReference(text) else {
                throw EffectError(
                    .notFound,
                    "--from \(text): no such file, directory or recipe. For an image in a registry, add its tag")
            }
            // skopeo refuses a name with both.
            if name.digest != nil { name.tag = nil }
            self = .image("docker://\(name)")
        }
    }

    /// The programs that ``unpack(to:scratch:environment:builder:)`` runs.
    var programs: [String] {
        switch self {
        case .tree: []
        case .image: ["skopeo", "umoci"]
        case .containerfile: ["buildah", "umoci"]
        }
    }

    /// Copies the files, with their owners and extended attributes.
    ///
    /// - Parameter environment: The user's, in which skopeo finds credentials and proxies.
    func unpack(
        to tree: RootTree, scratch: String, environment: [String: String], builder: ContainerfileBuilder? = nil
    ) async throws {
        let layout = "\(scratch)/layout"
        switch self {
        case .tree(let path):
            let options = ["--archive", "--reflink=auto", "--one-file-system", "--no-target-directory"]
            try await tree.tools.run("cp", options + [path, tree.directory])
        case .image(let name):
            let words = ["copy", "--quiet", "--remove-signatures", "--retry-times", "3", name, "oci:\(layout):system"]
            let environment = environment.merging(Command.plainEnvironment) { $1 }
            try await tree.tools.run(Command("skopeo", words, environment: environment, timeout: .seconds(4 * 3600)))
        case .containerfile(let file): try await builder?.build(file, to: "oci:\(layout):system")
        }
        if !programs.isEmpty {
            try await tree.tools.run("umoci", ["raw", "unpack", "--image", "\(layout):system", tree.directory])
            try await tree.files.remove(layout)
        }
        // Not everything on a host runs as root.
        try await tree.tools.run("chmod", ["755", tree.directory])
    }
}
