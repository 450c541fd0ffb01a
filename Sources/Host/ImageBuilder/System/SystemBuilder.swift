import CorbelAPI
import Effects
import HostDisk
import ImageFormat
import OCI

/// Builds an OS image of a container image or a root tree (`docs/how-to/build-an-os-image.md`).
public struct SystemBuilder: Sendable {
    private let writer: ImageWriter
    private let agent: String
    private let hub: String?
    private let kernelArguments: String
    private let environment: [String: String]
    private let secureBoot: SecureBootKeys?
    /// Builds a source that is a Containerfile or a recipe.
    public var containerfiles: ContainerfileBuilder?
    /// Becomes `ImageInventory.recipe`.
    public var recipe: [String]?
    /// The directories that a local hub serves: the absolute path of each, by its name in a release, such as `site`.
    public var hubAssets: [String: String] = [:]

    /// - Parameters:
    ///   - agent: The absolute path of the program `corbel-agent`.
    ///   - hub: The absolute path of a directory with the programs of a local hub; `nil` to leave them out.
    ///   - kernelArguments: What to add to the kernel's command line.
    ///   - environment: The user's variables, in which skopeo finds credentials and proxies.
    ///   - secureBootKeys: The absolute path of the directory with the keys for Secure Boot.
    public init(
        writer: ImageWriter, agent: String, hub: String?, kernelArguments: String, environment: [String: String],
        secureBootKeys: String? = nil
    ) {
        self.writer = writer
        self.agent = agent
        self.hub = hub
        self.kernelArguments = writer.isFIPS ? "\(kernelArguments) fips=1" : kernelArguments
        self.environment = environment
        secureBoot = secureBootKeys.map { SecureBootKeys(directory: $0, files: writer.files, tools: writer.tools) }
    }

    /// Writes the image. It needs root, runs programs of the source in a copy, and never changes the source.
    ///
    /// - Parameters:
    ///   - name: A root tree, an OCI layout, an archive of an image, or the name of an image in a registry.
    ///   - path: `name` as an absolute path.
    /// - Throws: `invalid`, with the whole list, if the source lacks something that a host needs.
    public func build(from name: String, at path: String) async throws -> BuiltImage {
        let source: SystemSource =
            if let file = try await containerfiles?.file(named: name, at: path) {
                .containerfile(file)
            } else {
                try await SystemSource(name, path: path, files: writer.files, tools: writer.tools)
            }
        try await writer.tools.check(["mksquashfs", "mount", "unshare"] + source.programs)
        if let hub { try await checkHub(in: hub) }
        if let secureBoot {
            try SecureBootKeys.checkArchitecture(of: writer.header)
            try await secureBoot.checkForSystems()
        }
        if case .tree(let directory) = source,
            try RootTree.resolve(writer.path, below: "").hasPrefix(directory == "/" ? "/" : "\(directory)/")
        {
            throw EffectError(.invalid, "\(writer.path) is inside of \(directory): name another file with --out")
        }
        return try await writer.withTree { tree, scratch in
            writer.progress("\(source.programs.contains("buildah") ? "building" : "unpacking") \(name)")
            try await source.unpack(to: tree, scratch: scratch, environment: environment, builder: containerfiles)
            let contents = try await SystemContents(of: tree, needsKernel: !writer.isForContainers)
            if !contents.hasContainerd {
                writer.progress("the image has no containerd, so it suits an installer, but not the hosts of a cluster")
            }
            if try await !tree.hasProgram("chronyd") {
                writer.progress(
                    "warning: the image has no chrony, so its hosts need a time server to agree on the time")
            }
            writer.progress("adding the agent and its services")
            let setup = SystemSetup(tree: tree, contents: contents)
            let kubernetes = try await setup.apply(agent: agent, version: writer.header.version)
            if writer.isFIPS { try await SystemHardening(tree: tree).restrictToFIPS(kernel: contents.boot?.kernel) }
            if let hub { try await setup.installHub(from: hub, assets: hubAssets) }
            if let boot = contents.boot {
                try await makeBootable(tree, kernel: boot.kernel, with: boot.generator)
                try await addBootLoader(to: tree, scratch: scratch)
            }
            try await secureBoot?.signBootFiles(in: tree)
            var inventory = try await ImageInventory(of: tree, kernel: contents.boot?.kernel) {
                try await tree.run([$0] + $1)
            }
            if let kubernetes, inventory.packages != nil { inventory.add(containerImages: kubernetes.images) }
            inventory.recipe = recipe
            if case .containerfile(let file) = source {
                inventory.containerfileDigest =
                    Digest(of: try await writer.files.read(file, limit: 1 << 20)).description
            }
            var image = try await writer.write(tree, inventory: inventory, secureBoot: secureBoot)
            image.ownKubernetes = kubernetes?.version
            image.containerImages.needed = kubernetes?.images ?? []
            image.osRelease = OSRelease.name(in: try await tree.text(of: "/etc/os-release"))
            return image
        }
    }

    private func checkHub(in directory: String) async throws {
        for (name, _) in SystemSetup.hubPrograms where try await !writer.files.exists("\(directory)/\(name)") {
            throw EffectError(.invalid, "--hub: \(directory) has no \(name); it needs corbel, helm and etcd")
        }
    }

    private func addBootLoader(to tree: RootTree, scratch: String) async throws {
        let update = BootLoaderUpdate(tree: tree)
        var lacks = try await tree.hasProgram("efibootmgr") ? [] : ["the image has no efibootmgr"]
        if let secureBoot {
            if try await !update.addSigned(with: secureBoot, scratch: scratch) { lacks.append("there is no db.key") }
        } else if try await !update.addUnsigned() {
            lacks.append("the image has no GRUB for UEFI")
        }
        if !lacks.isEmpty { writer.progress("hosts will keep their boot loader: \(lacks.joined(separator: ", and "))") }
    }

    /// Creates the files that GRUB's script loads.
    private func makeBootable(_ tree: RootTree, kernel: Kernel, with generator: InitrdGenerator) async throws {
        writer.progress("making the initrd for Linux \(kernel.release) with \(generator.rawValue)")
        if let secureBoot { try await SecureBootSetup.apply(to: tree, keys: secureBoot) }
        try await generator.generate(for: kernel, in: tree, isSigned: secureBoot != nil)
        try await tree.tools.run("ln", [tree.resolve(kernel.path), tree.vacate("/boot/vmlinuz")])
        let arguments = ["init=/usr/lib/corbel/init"] + generator.kernelArguments + [kernelArguments]
        let value = arguments.filter { !$0.isEmpty }.joined(separator: " ").replacing("\\", with: "\\\\")
        try await tree.write(SystemFile("/boot/kernel.env", GrubEnvironment.block(["kernel_arguments=\(value)"])))
    }
}
