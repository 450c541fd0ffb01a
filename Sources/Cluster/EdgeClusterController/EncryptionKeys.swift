import ClusterControllers
public import CorbelAPI
public import Revisions

/// The keys of the EncryptionConfigurations that a user's stages or user data write.
///
/// Hosts change one by one, and may roll back, so each must be able to read what the others write. Kubernetes'
/// task page "Encrypting Confidential Data at Rest" has the order of steps that follows from that.
struct EncryptionKeys {
    /// Stored objects name their provider and their key, so a key is another one if either changes.
    private struct Key: Hashable {
        /// The position of its list of providers, which stands for the resources of that list.
        var list: Int
        var provider: Substring
        var name: Substring = ""
        /// The secret, or the endpoint of a KMS plugin.
        var source: Substring = ""

        var title: String { name.isEmpty ? "the provider \(provider)" : "the \(provider) key \(name.prefix(100))" }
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
            let keys = Self.keys(in: list, at: writing.count)
            all += keys
            writing += keys.prefix(1)
        }
    }

    private static func keys(in providers: Substring, at list: Int) -> [Key] {
        var keys: [Key] = []
        var key = Key(list: list, provider: "")
        let field =
            #/
            (identity|aescbc|aesgcm|secretbox|kms)["']?\s*:
            |(name|secret|endpoint)["']?\s*:[\s"'>|+-]*?([\w$\/][^\s"',{}]*)
            /#
        for (_, provider, field, value) in providers.matches(of: field).map(\.output) {
            if let provider { key = Key(list: list, provider: provider) }
            if field == "name" { key.name = value ?? "" } else if let value { key.source = value }
            guard provider == "identity" || !key.name.isEmpty && !key.source.isEmpty else { continue }
            keys.append(key)
            key = Key(list: list, provider: key.provider)
        }
        return keys
    }

    /// Returns why hosts cannot change to `next`; `nil` if they can.
    ///
    /// - Parameter isRevert: Whether `spec.revert` asks for `next`. Nobody has then rewritten the objects for it.
    func problem(changingTo next: EncryptionKeys, isRevert: Bool) -> String? {
        if isRevert, let key = all.first(where: { !next.all.contains($0) }) {
            return "the revert would drop \(key.title), which Secrets may be stored with; correct the profile or the "
                + "user data instead"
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
        guard next.exist || !exist else {
            return ["the change has none that the plan can read; objects become unreadable unless hosts keep its keys"]
        }
        return Set(all).subtracting(next.all).map {
            "objects that are still stored with \($0.title) become unreadable; before you approve, rewrite all that "
                + "the file covers, as with `kubectl get secrets -A -o json | kubectl replace -f -`"
        }
    }
}

extension Resolution {
    /// Refuses content that would make a cluster's Secrets unreadable, and warns where that depends on the site.
    ///
    /// - Parameters:
    ///   - origins: What the hosts run. After an interrupted update, some of them may write with another key.
    ///   - secret: Finds a Secret of the cluster's namespace.
    public func checkingEncryptionKeys(
        of cluster: EdgeCluster, from origins: UpdateOrigins, secret: (String) -> Secret?, readYAML: YAMLReader
    ) -> Resolution {
        guard case .resolved(var resolved) = self else { return self }
        func keys(of revision: ClusterRevision) -> EncryptionKeys {
            // The hub stores a document when it creates its revision.
            let userData = revision.settings.userData.flatMap {
                secret(ClusterSettings.secretName(of: cluster.name))?.document($0.key)
                    ?? UserDataDocument(of: cluster, secret: secret, readYAML).lastValid
            }
            return EncryptionKeys(in: [revision.forPool(.controlPlane).osValues["stages"] ?? [:], userData ?? [:]])
        }
        var warnings: Set<String> = []
        // The oldest is the one that the cluster runs as a whole.
        for (index, current) in origins.revisions.map(keys).enumerated() where current.exist {
            let next = keys(of: ClusterRevision(json: ["spec": resolved.spec]))
            if let problem = current.problem(changingTo: next, isRevert: index == 0 && resolved.isRevert) {
                return .invalid([ProfileProblem(.invalidConfiguration, field: "EncryptionConfiguration", problem)])
            }
            warnings.formUnion(current.warnings(changingTo: next))
        }
        resolved.warnings += warnings.sorted().map {
            Finding(.warns, .encryptionKeyDropped, message: "EncryptionConfiguration: \($0)")
        }
        return .resolved(resolved)
    }
}
