import CorbelAPI
import Effects
import Planning
import Reports
import YAML

extension CommandContext {
    /// The files that mark a directory as a chart or a kustomization, and the command that renders it.
    private static let renderers = [
        "Chart.yaml": "helm template NAME", "kustomization.yaml": "kubectl kustomize",
        "kustomization.yml": "kubectl kustomize", "Kustomization": "kubectl kustomize",
    ]

    /// Reads all objects in the files, in the order in which they are written. A directory stands for its YAML and
    /// JSON files in the order of their names, `-` for standard input.
    ///
    /// - Parameter isStrict: Whether to refuse duplicate keys.
    func manifests(_ paths: [String], isStrict: Bool = true) async throws -> [Manifest] {
        var manifests: [Manifest] = []
        for path in paths { manifests += try await self.manifests(at: path, isStrict: isStrict) }
        guard !manifests.isEmpty else {
            throw UserFacingError(
                "\(paths.joined(separator: ", ")): there are no objects",
                hint: "pass a YAML or JSON file, a directory that has such files, or -")
        }
        return manifests
    }

    /// Reads a text file, or standard input for `-`.
    func text(ofFile path: String) async throws -> String {
        let bytes =
            if path == "-" {
                try await terminal.readInput(limit: Manifest.fileLimit)
            } else {
                try await files.read(absolute(path), limit: Manifest.fileLimit)
            }
        guard let text = String(file: bytes) else {
            throw UserFacingError("\(Self.title(of: path)) is not UTF-8 or UTF-16 text", hint: "pass YAML or JSON")
        }
        return text
    }

    private func manifests(at path: String, isStrict: Bool) async throws -> [Manifest] {
        if path == "-" { return try await file(path, isStrict: isStrict) }
        guard let entry = try await files.entry(at: absolute(path)) else {
            throw UserFacingError("\(path): no such file or directory", hint: "check the path")
        }
        if entry.kind != .directory { return try await file(path, isStrict: isStrict) }
        let entries = try await files.list(absolute(path))
        if let renderer = entries.lazy.compactMap({ Self.renderers[$0.name] }).first {
            throw UserFacingError(
                "\(path) contains templates or patches, not manifests",
                hint: "pipe the output of `\(renderer) \(path)` to this command, and pass -f -")
        }
        var manifests: [Manifest] = []
        for entry in entries where Self.isManifest(entry) {
            let directory = path.hasSuffix("/") ? String(path.dropLast()) : path
            manifests += try await file("\(directory)/\(entry.name)", isStrict: isStrict)
        }
        return manifests
    }

    private func file(_ path: String, isStrict: Bool) async throws -> [Manifest] {
        try Manifest.parse(try await text(ofFile: path), file: Self.title(of: path), isStrict: isStrict)
    }

    private static func isManifest(_ entry: FileEntry) -> Bool {
        entry.kind != .directory && [".yaml", ".yml", ".json"].contains { entry.name.hasSuffix($0) }
    }

    static func title(of path: String) -> String { path == "-" ? "standard input" : path }
}
