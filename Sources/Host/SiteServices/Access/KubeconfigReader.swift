import CorbelAPI
import Effects
public import HostStorage
public import KubeClient

/// Reads kubeconfigs that the distribution's programs write.
///
/// The output of kubectl is cached until the file changes: clients are created every few seconds, for years.
public actor KubeconfigReader {
    private static let limit = 256 << 10
    /// The fields that may name a file, by list and by the part of the list's entries that contains them.
    private static let references = [
        ("clusters", "cluster", ["certificate-authority"]), ("users", "user", ["client-certificate", "client-key"]),
    ]

    private let effects: HostEffects
    /// The last result for each path. There are as many as the agent uses kubeconfigs.
    private var known: [String: (bytes: [UInt8], json: JSONValue)] = [:]

    public init(effects: HostEffects) { self.effects = effects }

    public func kubeconfig(at path: String) async throws -> Kubeconfig {
        let bytes = try await effects.files.read(path, limit: Self.limit)
        return try Kubeconfig(json: try await embeddingFiles(in: try await json(of: path, bytes), at: path))
    }

    /// A kubeconfig may be JSON or YAML. The agent links no YAML parser (it would cost all of Foundation), and every
    /// slot has kubectl.
    private func json(of path: String, _ bytes: [UInt8]) async throws -> JSONValue {
        if bytes.first == UInt8(ascii: "{") { return try JSONValue(parsing: bytes) }
        if let known = known[path], known.bytes == bytes { return known.json }
        let result = try await effects.commands.run(
            Command(
                "kubectl", ["config", "view", "--raw", "--output=json", "--kubeconfig", path]))
        guard result.isSuccess else {
            throw StatusError(.invalid, "\(path) cannot be read: \(result.failureReason)")
        }
        let json = try JSONValue(parsing: result.output)
        known[path] = (bytes, json)
        return json
    }

    /// Embeds the current content of the files that the kubeconfig names: kubelet's kubeconfig names a certificate that
    /// it rotates.
    private func embeddingFiles(in kubeconfig: JSONValue, at path: String) async throws -> JSONValue {
        var kubeconfig = kubeconfig
        for (list, part, fields) in Self.references {
            var entries = kubeconfig[list]?.arrayValue ?? []
            for index in entries.indices {
                for field in fields where entries[index][part, "\(field)-data"] == nil {
                    guard let name = entries[index][part, field]?.stringValue else { continue }
                    let file = name.hasPrefix("/") ? name : "\(path.parentDirectory)/\(name)"
                    let content = try await effects.files.read(file, limit: Self.limit)
                    entries[index][part, "\(field)-data"] = .string(Base64.encode(content))
                }
            }
            kubeconfig[list] = .array(entries)
        }
        return kubeconfig
    }
}
