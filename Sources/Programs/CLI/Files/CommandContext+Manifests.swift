import CorbelAPI
import Effects
import Planning
import Reports

extension CommandContext {
    /// The files that mark a directory as a chart or a kustomization, and the command that renders it.
    private static let renderers = [
        "Chart.yaml": "helm template NAME", "kustomization.yaml": "kubectl kustomize",
        "kustomization.yml": "kubectl kustomize", "Kustomization": "kubectl kustomize",
    ]

    /// Reads all objects in the files, in the order in which they are written. A directory stands for its YAML and
    /// JSON files in the order of their names, `-` for standard input.
    func manifests(_ paths: [String]) async throws -> [Manifest] {
        var manifests: [Manifest] = []
        for path in paths { manifests += try await self.manifests(at: path) }
        guard !manifests.isEmpty else {
            throw UserFacingError(
                "\(paths.joined(separator: ", ")): there are no objects",
                hint: "-f takes a YAML or JSON file, a directory or -")
        }
        return manifests
    }

    private func manifests(at path: String) async throws -> [Manifest] {
        if path == "-" {
            let text = try Self.text(try await terminal.readInput(limit: Manifest.fileLimit), of: "standard input")
            return try Manifest.parse(text, file: "standard input")
        }
        guard let entry = try await files.entry(at: absolute(path)) else {
            throw UserFacingError("\(path): no such file or directory", hint: "check the path after -f")
        }
        if entry.kind != .directory { return try await file(path) }
        let entries = try await files.list(absolute(path))
        if let renderer = entries.lazy.compactMap({ Self.renderers[$0.name] }).first {
            throw UserFacingError(
                "\(path) contains templates or patches, not manifests",
                hint: "pipe the output of `\(renderer) \(path)` to this command, and pass -f -")
        }
        var manifests: [Manifest] = []
        for entry in entries where Self.isManifest(entry) {
            manifests += try await file("\(path.hasSuffix("/") ? String(path.dropLast()) : path)/\(entry.name)")
        }
        return manifests
    }

    private func file(_ path: String) async throws -> [Manifest] {
        let bytes = try await files.read(absolute(path), limit: Manifest.fileLimit)
        return try Manifest.parse(try Self.text(bytes, of: path), file: path)
    }

    private static func isManifest(_ entry: FileEntry) -> Bool {
        entry.kind != .directory && [".yaml", ".yml", ".json"].contains { entry.name.hasSuffix($0) }
    }

    private static func text(_ bytes: [UInt8], of file: String) throws -> String {
        guard let text = String(validating: bytes, as: UTF8.self) else {
            throw UserFacingError("\(file) is not UTF-8 text", hint: "-f takes YAML or JSON")
        }
        return text
    }
}
