import ControlLoop
public import CorbelAPI
import HostStateMachine

/// A function that parses YAML into a tree. The hub passes it in, because host agents link this module too and
/// have no YAML parser.
public typealias YAMLReader = @Sendable (String) throws(YAMLSyntaxError) -> JSONValue

/// The position at which a text is not valid YAML. The text there is not repeated, because it may be secret.
public struct YAMLSyntaxError: Error, Sendable, Hashable {
    /// Counted from 1, like the column.
    public var line: Int
    public var column: Int

    public init(line: Int, column: Int) {
        self.line = line
        self.column = column
    }
}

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

    /// Whether the cluster names user data.
    let isRequested: Bool
    /// The problem with the user data, or `nil` if there is none.
    private(set) var obstacle: Wait?
    private let cluster: EdgeCluster
    private let held: Secret?
    private var document: JSONValue?

    init(of cluster: EdgeCluster, in snapshot: Snapshot, _ readYAML: YAMLReader) {
        self.cluster = cluster
        let present: Secret? = snapshot.get(
            Secret.self, namespace: cluster.namespace, name: EdgeCluster.userDataDocumentName(cluster.name))
        held = present.flatMap { secret in
            secret.ownerReferences.contains { $0.uid == cluster.uid } ? secret : nil
        }
        isRequested = cluster.userDataSecretName != nil
        guard let name = cluster.userDataSecretName else { return }
        let key = Secret.key(namespace: cluster.namespace, name: name)
        if let present, held == nil {
            obstacle = Wait(
                "UserDataNameTaken", "the Secret \(present.name) was not created by the hub, which needs this name",
                on: present.key, unblockedBy: "the Secret \(present.name) is deleted, or created under another name")
            return
        }
        guard let secret: Secret = snapshot.get(Secret.self, namespace: cluster.namespace, name: name) else {
            obstacle = Wait(
                "UserDataMissing", "the Secret \(name), which spec.userDataFrom names, does not exist", on: key,
                unblockedBy: "the Secret \(name) is created")
            return
        }
        do throws(Refusal) {
            document = try Self.document(in: secret, readYAML)
        } catch {
            obstacle = Wait(
                "UserDataInvalid", "the Secret \(name): \(error.problems.joined(separator: "; "))", on: key,
                unblockedBy: "the entry `\(Self.entry)` of the Secret \(name) is corrected")
        }
    }

    /// Whether hosts have to wait, because they would start without what they need.
    var blocksHosts: Bool { obstacle != nil && held == nil }

    /// Brings the hosts' Secret in line with the user's.
    func ensure(_ decision: inout Decision) {
        guard isRequested else {
            if let held { decision.delete(held) }
            return
        }
        guard let document else { return }
        let data: JSONValue = [Self.entry: .string(Base64.encode(document.encoded))]
        guard let held else { return decision.create(made(data)) }
        var updated = held
        updated.json["data"] = data
        decision.update(updated, from: held)
    }

    private func made(_ data: JSONValue) -> Secret {
        var secret = Secret(
            namespace: cluster.namespace, name: EdgeCluster.userDataDocumentName(cluster.name))
        secret.labels = [WellKnown.clusterName: cluster.name]
        secret.setController(cluster)
        secret.type = clusterSecretType
        secret.json["data"] = data
        return secret
    }

    private struct Refusal: Error {
        var problems: [String]
        init(_ problems: String...) { self.problems = problems }
    }

    private static func document(in secret: Secret, _ readYAML: YAMLReader) throws(Refusal) -> JSONValue {
        guard let encoded = secret.json["data", entry]?.stringValue else {
            throw Refusal("it has no entry `\(entry)`")
        }
        guard let text = Base64.decode(encoded).flatMap({ String(validating: $0, as: UTF8.self) }) else {
            throw Refusal("\(entry): must be UTF-8 text")
        }
        guard !text.hasPrefix("#!") else {
            throw Refusal("\(entry): must be cloud-config; put the commands of a script under `runcmd`")
        }
        let document: JSONValue
        do throws(YAMLSyntaxError) {
            document = try readYAML(text)
        } catch {
            throw Refusal("\(entry): invalid YAML at line \(error.line), column \(error.column)")
        }
        let problems = UserData.problems(of: document)
        guard problems.isEmpty else {
            var refusal = Refusal()
            refusal.problems = problems.prefix(8).map(\.description)
            throw refusal
        }
        return document
    }
}
