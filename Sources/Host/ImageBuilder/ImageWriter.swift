import CorbelAPI
public import Effects
public import ImageFormat
import OCI
public import PKI

/// Makes an image file of a tree: compresses it, and seals it.
public struct ImageWriter: Sendable {
    let header: ImageHeader
    let path: String
    let isForContainers: Bool
    let files: any FileStore
    let tools: RequiredTools
    let progress: @Sendable (String) -> Void
    private let key: Signer?
    /// Whether the image is a FIPS build. A system then boots in FIPS mode.
    public var isFIPS = false

    /// - Parameters:
    ///   - path: The absolute path of the file to write. Its file system needs room for the unpacked tree too.
    ///   - key: Signs the image.
    ///   - isForContainers: Whether hosts start the image without a boot loader and a kernel. It is then compressed
    ///     with lz4, which is much faster, but which GRUB cannot read.
    ///   - progress: Receives a line for each step, and warnings.
    public init(
        header: ImageHeader, path: String, key: Signer?, isForContainers: Bool = false, files: any FileStore,
        commands: any CommandRunner, progress: @escaping @Sendable (String) -> Void
    ) {
        self.header = header
        self.path = path
        self.key = key
        self.isForContainers = isForContainers
        self.files = files
        tools = RequiredTools(commands: commands)
        self.progress = progress
    }

    /// Calls `body` with a tree whose directory does not exist yet, and with a directory for other files. Both are
    /// removed afterwards.
    func withTree(_ body: (RootTree, _ scratch: String) async throws -> BuiltImage) async throws -> BuiltImage {
        let scratch: String
        do {
            // Only its owner may enter it, since a tree has setuid programs.
            scratch = String(try await tools.run("mktemp", ["--directory", "\(path).XXXXXX"]).dropLast())
        } catch let error as EffectError {
            throw EffectError(
                .invalid,
                "cannot write \(path): with --out, name a file in a directory that exists and is writable (\(error))")
        }
        do {
            let image = try await body(RootTree(directory: "\(scratch)/tree", files: files, tools: tools), scratch)
            try await files.remove(scratch)
            return image
        } catch {
            try? await files.remove(scratch)
            throw error
        }
    }

    /// Writes the file, which appears only when it is complete.
    func write(
        _ tree: RootTree, inventory: ImageInventory? = nil, options: [String] = [], secureBoot: SecureBootKeys? = nil
    ) async throws -> BuiltImage {
        let partial = "\(tree.directory).img"
        let format = isForContainers ? ["-comp", "lz4"] : ImageFile.squashFSOptions
        progress("compressing the files")
        // The access control lists of the journal, which this leaves out, are set again at each boot.
        try await tools.run("mksquashfs", [tree.directory, partial, "-quiet", "-no-progress"] + format + options)
        try await secureBoot?.appendHashTree(to: partial)
        if key == nil {
            progress("warning: without --key, the image is unsigned, and hosts with trusted keys refuse it")
        }
        progress(key == nil ? "indexing the image" : "indexing and signing the image")
        let digest = try await ImageFile.seal(at: partial, header: header, inventory: inventory, key: key, files: files)
        try await tools.run("mv", ["--no-target-directory", partial, path])
        return BuiltImage(header: header, digest: digest, isFIPS: isFIPS)
    }
}
