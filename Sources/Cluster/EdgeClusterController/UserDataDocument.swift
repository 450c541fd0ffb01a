import CloudConfig
import ClusterControllers
import ControlLoop
public import CorbelAPI

/// The user data of a cluster's hosts: turns the text in the user's Secret into a Secret with the document that hosts
/// apply.
///
///     the user's Secret        the Secret <cluster>-user-data     hosts
///     valid                    contains the document              boot with it
///     invalid, never valid     -                                  are not started
///     invalid, valid before    keeps the last valid document      boot with that
///     no longer named          is deleted                         boot without
struct UserDataDocument {
    /// The key of the entry in both Secrets.
    static let entry = "userData"
    /// The maximum size of the document as JSON, in bytes. One Secret has those of all retained revisions.
    private static let sizeLimit = 64 << 10

    /// Whether the cluster names user data.
    let isRequested: Bool
    /// The problem with the user data, or `nil` if there is none.
    private(set) var blocker: Wait?
    private let cluster: EdgeCluster
    private let stored: Secret?
    private var document: JSONValue?
    /// The document that the hub has stored last.
    private let previous: JSONValue?

    init(of cluster: EdgeCluster, in snapshot: Snapshot, _ readYAML: YAMLReader) {
        self.init(of: cluster, secret: { snapshot.get(Secret.self, namespace: cluster.namespace, name: $0) }, readYAML)
    }

    init(of cluster: EdgeCluster, secret find: (String) -> Secret?, _ readYAML: YAMLReader) {
        self.cluster = cluster
        let present = find(EdgeCluster.userDataDocumentName(cluster.name))
        stored = present.flatMap { secret in
            secret.ownerReferences.contains { $0.uid == cluster.uid } ? secret : nil
        }
        previous = present?.label(WellKnown.clusterName) == cluster.name ? present?.document(Self.entry) : nil
        isRequested = cluster.userDataSecretName != nil
        guard let name = cluster.userDataSecretName else { return }
        let key = Secret.key(namespace: cluster.namespace, name: name)
        if let present, stored == nil {
            blocker = Wait(
                .userDataNameTaken, "the Secret \(present.name) was not created by the hub, which needs this name",
                on: present.key, unblockedBy: "the Secret \(present.name) is deleted, or created under another name")
            return
        }
        guard let secret = find(name) else {
            blocker = Wait(
                .userDataMissing, "the Secret \(name), which spec.userDataFrom names, does not exist", on: key,
                unblockedBy: "the Secret \(name) is created")
            return
        }
        do throws(ValidationError) {
            document = try Self.document(in: secret, readYAML)
        } catch {
            blocker = Wait(
                .userDataInvalid, "the Secret \(name): \(error.message)", on: key,
                unblockedBy: "the entry `\(Self.entry)` of the Secret \(name) is corrected")
        }
    }

    /// The document for the next revision. While the user's is missing or invalid, that is the previous one.
    var lastValid: JSONValue? { document ?? previous }

    /// Whether hosts have to wait, because there is no valid user data yet.
    var blocksHosts: Bool { blocker != nil && stored == nil }

    /// What has no effect in the document, or may not have the intended one.
    var warnings: [String] {
        let all = document.map(UserData.warnings(of:)) ?? []
        return all.prefix(8).map { String($0.prefix(300)) } + (all.count > 8 ? ["\(all.count - 8) more warnings"] : [])
    }

    /// Creates, updates or deletes the hosts' Secret.
    func ensure(_ decision: inout Decision) {
        guard isRequested else {
            if let stored { decision.delete(stored) }
            return
        }
        guard let document else { return }
        let data = [Self.entry: Base64.encode(document.encoded)]
        guard let stored else { return decision.create(makeSecret(data)) }
        var updated = stored
        updated.encodedData = data
        decision.update(updated, from: stored)
    }

    private func makeSecret(_ data: [String: String]) -> Secret {
        var secret = Secret(
            namespace: cluster.namespace, name: EdgeCluster.userDataDocumentName(cluster.name))
        secret.labels = [WellKnown.clusterName: cluster.name]
        secret.setController(cluster)
        secret.type = clusterSecretType
        secret.encodedData = data
        return secret
    }

    private struct ValidationError: Error {
        let message: String
        init(_ message: String) { self.message = message }
    }

    private static func document(in secret: Secret, _ readYAML: YAMLReader) throws(ValidationError) -> JSONValue {
        guard let encoded = secret.encodedData[entry] else {
            throw ValidationError("it has no entry `\(entry)`")
        }
        guard let text = Base64.decode(encoded).flatMap({ String(checking: $0) }) else {
            throw ValidationError("\(entry): must be UTF-8 text")
        }
        guard !text.hasPrefix("#!") else {
            throw ValidationError("\(entry): must be cloud-config; put the commands of a script under `runcmd`")
        }
        let document: JSONValue
        do throws(YAMLSyntaxError) {
            document = try readYAML(text)
        } catch {
            throw ValidationError("\(entry): invalid YAML at line \(error.line), column \(error.column)")
        }
        let problems = UserData.problems(of: document)
        guard problems.isEmpty else {
            throw ValidationError(problems.prefix(8).map(\.description).joined(separator: "; "))
        }
        guard document.encoded.count <= sizeLimit else {
            throw ValidationError(
                "\(entry): has \(document.encoded.count) bytes as JSON, but at most \(sizeLimit) are allowed; "
                    + "put large files into the OS image")
        }
        return document
    }
}

extension ClusterValidation {
    /// Returns the message that the cluster's status would show about its user data; `nil` if it is valid.
    ///
    /// - Parameter secrets: The Secrets of the cluster's namespace.
    public static func userDataProblem(of cluster: EdgeCluster, secrets: [Secret], readYAML: YAMLReader) -> String? {
        UserDataDocument(of: cluster, in: Snapshot(secrets.map { Unstructured($0) }), readYAML).blocker?.message
    }

    /// Returns the warnings that the cluster's status would show about its user data.
    public static func userDataWarnings(of cluster: EdgeCluster, secrets: [Secret], readYAML: YAMLReader) -> [String] {
        UserDataDocument(of: cluster, in: Snapshot(secrets.map { Unstructured($0) }), readYAML).warnings
    }
}
