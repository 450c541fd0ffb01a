import ClusterControllers
public import CorbelAPI
public import Revisions

/// The keys of the EncryptionConfigurations that a user's stages or user data write.
///
/// Hosts change one by one, and may roll back, so each must be able to read what the others write. Kubernetes'
/// task page "Encrypting Confidential Data at Rest" has the order of steps that follows from that.
struct EncryptionKeys {
    private struct Key: Hashable {
        /// Stored objects name their key, so a renamed key is another one.
        var name: Substring
        /// The secret, or the endpoint of a KMS plugin; empty for the provider `identity`.
        var source: Substring = ""

        var title: String { source.isEmpty ? "the provider identity" : "the key \(name.prefix(100))" }
    }

    private var all: [Key] = []
    /// The first key of each list of providers.
    private var writing: [Key] = []

    var exist: Bool { !all.isEmpty }

    init(in documents: [JSONValue]) { for document in documents { add(document) } }

    private mutating func add(_ tree: JSONValue) {
        for child in tree.arrayValue ?? tree.objectValue?.map(\.value) ?? [] { add(child) }
        guard let string = tree.stringValue else { return }
        let text = Base64.decode(string.filter { !$0.isWhitespace }).flatMap { String(checking: $0) } ?? string
        guard text.contains("EncryptionConfiguration") else { return }
        // The text may be a command that writes the file, and so need not be YAML.
        for list in text.replacing(/#.*/, with: "").split(separator: /providers["']?\s*:/).dropFirst() {
            let keys = Self.keys(in: list)
            all += keys
            writing += keys.prefix(1)
        }
    }

    private static func keys(in providers: Substring) -> [Key] {
        var keys: [Key] = []
        var name: Substring?
        var source: Substring?
        let field = /(identity|name|secret|endpoint)["']?\s*:[ \t]*["']?([^\s"',{}]*)/
        for (_, key, value) in providers.matches(of: field).map(\.output) {
            switch key {
            case "identity": keys.append(Key(name: key))
            case "name": name = value
            default: source = value
            }
            guard let found = name, let foundSource = source else { continue }
            keys.append(Key(name: found, source: foundSource))
            name = nil
            source = nil
        }
        return keys
    }

    /// Returns why hosts cannot change to `next`; `nil` if they can.
    ///
    /// - Parameter isRevert: Whether the cluster has had `next` before. Nobody has then rewritten the objects for it.
    func problem(changingTo next: EncryptionKeys, isRevert: Bool) -> String? {
        if isRevert, let key = all.first(where: { !next.all.contains($0) }) {
            return "a return to an earlier revision would drop \(key.title), which Secrets may be stored with; keep "
                + "the current EncryptionConfiguration in the change"
        }
        guard next.exist else { return nil }
        if let key = writing.first(where: { !next.all.contains($0) }) {
            return "\(key.title) is in use, and has to stay unchanged; first put another key before it, and rewrite "
                + "all Secrets"
        }
        return next.writing.first { !all.contains($0) }.map {
            "\($0.title) is new, and a host that rolls back could not read what it encrypts; add it as the second "
                + "key, and make it the first in another update"
        }
    }

    /// Returns a warning for each key that `next` lacks.
    func warnings(changingTo next: EncryptionKeys) -> [String] {
        Set(all).subtracting(next.all).map(\.title).sorted().map {
            "EncryptionConfiguration: Secrets that are still stored with \($0) become unreadable; before you approve, "
                + "run `kubectl get secrets -A -o json | kubectl replace -f -` at the site"
        }
    }
}

extension Resolution {
    /// Refuses content that would make a running cluster's Secrets unreadable, and warns where that depends on the site.
    ///
    /// - Parameters:
    ///   - revisions: The revisions of the cluster.
    ///   - running: The revision that the cluster runs.
    ///   - secret: Finds a Secret of the cluster's namespace.
    public func checkingEncryptionKeys(
        of cluster: EdgeCluster, among revisions: [ClusterRevision], running: ClusterRevision?,
        secret: (String) -> Secret?, readYAML: YAMLReader
    ) -> Resolution {
        guard case .resolved(var resolved) = self, let running else { return self }
        func keys(of revision: ClusterRevision) -> EncryptionKeys {
            // The hub stores a document when it creates its revision.
            let userData = revision.settings.userData.flatMap {
                secret(ClusterSettings.secretName(of: cluster.name))?.document($0.key)
                    ?? UserDataDocument(of: cluster, secret: secret, readYAML).lastValid
            }
            return EncryptionKeys(in: [revision.forPool(.controlPlane).osValues["stages"] ?? [:], userData ?? [:]])
        }
        let current = keys(of: running)
        guard current.exist else { return self }
        let target = ClusterRevision(resolved: resolved, namespace: cluster.namespace, epoch: 0, sequence: 0)
        let next = keys(of: target)
        let isRevert = revisions.contains { $0.digest == target.digest && $0.precedes(running) }
        if let problem = current.problem(changingTo: next, isRevert: isRevert) {
            return .invalid([ProfileProblem(.invalidConfiguration, field: "EncryptionConfiguration", problem)])
        }
        resolved.warnings += current.warnings(changingTo: next).map { Finding(.warns, .stageWarning, message: $0) }
        return .resolved(resolved)
    }
}
