public import OCI

/// An installer in a project's registry, from `corbel image iso --push`: an artifact whose only layer is the ISO.
public struct StoredInstaller: Sendable, Hashable {
    /// Its tag in `Repository.installers(of:)`.
    public let name: String
    public let file: Descriptor

    public init(name: String, file: Descriptor) {
        self.name = name
        self.file = file
    }

    public var fileName: String { "\(name).iso" }
}

extension ContentSource {
    /// Returns the installers of a project, the highest version first.
    public func installers(of project: String, limit: Int = 100) async throws -> [StoredInstaller] {
        func version(_ name: String) -> [Int] { name.split { !$0.isNumber }.compactMap { Int($0) } }
        let names = try await tags(in: .installers(of: project)).sorted {
            version($0) == version($1) ? $0 > $1 : version($1).lexicographicallyPrecedes(version($0))
        }
        var found: [StoredInstaller] = []
        for name in names.prefix(limit) {
            if let installer = try await installer(name, of: project) { found.append(installer) }
        }
        return found
    }

    /// Returns an installer of a project; `nil` if there is none of that name.
    public func installer(_ name: String, of project: String) async throws -> StoredInstaller? {
        guard ManifestReference(name) == .tag(name),
            let manifest = try await manifest(.tag(name), in: .installers(of: project)),
            manifest.descriptor.artifactType == .installer, let file = manifest.layers.first
        else { return nil }
        return StoredInstaller(name: name, file: file)
    }
}
