import CorbelAPI
public import Effects
import Helm
import YAML

/// A packaged Helm chart.
public struct Chart: Sendable {
    /// The largest package that is accepted, in bytes.
    public static let sizeLimit = 32 << 20

    let bytes: [UInt8]
    let name: String
    let version: String
    /// The content of `Chart.yaml`.
    let metadata: JSONValue
    /// The files by their paths within the chart.
    let files: [String: [UInt8]]
    /// The same with a directory for each packaged subchart.
    let unpackedFiles: [String: [UInt8]]

    /// Reads a package. Its bytes stay as they are, so it keeps the digest that its repository has published.
    ///
    /// - Throws: `invalid` if the bytes are not a chart that can be installed.
    public init(package bytes: [UInt8], commands: any CommandRunner) async throws {
        try await self.init(TarArchive(compressed: bytes, commands: commands), bytes: bytes, commands: commands)
    }

    /// Reads the output of `helm package` and removes its timestamps, so that the same files give the same digest.
    public init(normalizing bytes: [UInt8], commands: any CommandRunner) async throws {
        let archive = try await TarArchive(compressed: bytes, commands: commands)
        try await self.init(archive, bytes: archive.compressed(by: commands), commands: commands)
    }

    /// Creates a chart with one template.
    init(name: String, template: String, commands: any CommandRunner) async throws {
        let metadata: JSONValue = ["apiVersion": "v2", "name": .string(name), "version": "1.0.0"]
        let archive = TarArchive(files: [
            "\(name)/Chart.yaml": Array(metadata.yamlText.utf8),
            "\(name)/templates/manifest.yaml": Array(template.utf8),
        ])
        try await self.init(archive, bytes: archive.compressed(by: commands), commands: commands)
    }

    init(_ archive: TarArchive, bytes: [UInt8], commands: any CommandRunner) async throws {
        var files: [String: [UInt8]] = [:]
        // Like Helm, this ignores the name of the top directory. If that is `.`, the paths come without it.
        let depth = archive.files["Chart.yaml"] == nil ? 1 : 0
        for (path, content) in archive.files.sorted(by: { $0.key < $1.key }) {
            files[path.split(separator: "/").dropFirst(depth).joined(separator: "/")] = content
        }
        guard let metadata = Self.document(files["Chart.yaml"]), let name = metadata["name"]?.stringValue,
            let version = metadata["version"]
        else {
            throw StatusError(.invalid, "the archive is not a chart: it needs a Chart.yaml with a name and version")
        }
        guard metadata["type"] != "library" else {
            throw StatusError(.invalid, "\(name) is a library chart, which cannot be installed")
        }
        self.bytes = bytes
        self.name = name
        self.version = version.stringValue ?? version.encodedText
        self.metadata = metadata
        self.files = files
        let hasPackages = files.keys.contains { $0.hasPrefix("charts/") && $0.hasSuffix(".tgz") }
        unpackedFiles = hasPackages ? try await Helm.files(ofChart: bytes, commands: commands) : files
    }

    /// Returns `nil` if the file is not YAML.
    static func document(_ file: [UInt8]?) -> JSONValue? {
        guard let text = file.flatMap({ String(file: $0) }) else { return nil }
        return try? JSONValue(yaml: text, isStrict: false)
    }
}
