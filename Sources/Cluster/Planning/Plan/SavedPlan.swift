import CorbelAPI
import Digests
import Reports
public import ResourceClient
import Revisions

/// A plan in a file: the objects to apply, and the state of the objects that the plan depends on.
///
///     {apiVersion: cli.corbel.dev/v1alpha1, kind: SavedPlan, server,
///      dependencies: [{apiVersion, kind, namespace?, name, uid?, digest?}], objects: [object], report: {…}, digest}
///
/// A dependency without a uid is an object that did not exist. `digest` covers everything else in the file.
public struct SavedPlan: Sendable, Hashable {
    static let apiVersion = "cli.corbel.dev/v1alpha1"

    /// The recorded state of an object on which the plan depends.
    struct Dependency: Sendable, Hashable {
        var apiVersion: String
        var key: ObjectKey
        var uid: String
        var digest: String

        init(_ key: ObjectKey, apiVersion: String, _ object: Unstructured?) {
            self.key = key
            self.apiVersion = apiVersion
            uid = object?.uid ?? ""
            digest = object.map(Self.digest) ?? ""
        }

        /// Returns a digest of the object without its metadata and status, except for a cluster's `currentRevision`.
        /// For a Secret, returns the `resourceVersion`, because a digest would allow guessing its content.
        private static func digest(_ object: Unstructured) -> String {
            if object.groupKind == Secret.groupKind { return object.resourceVersion }
            var content = object.json
            content["metadata"] = nil
            content["status"] = nil
            EdgeCluster.fields.currentRevision.set(EdgeCluster(object).currentRevision, in: &content)
            return SHA256Digest.prefixed(of: content.encoded)
        }

        /// - Throws: `UserFacingError` if the object has changed.
        func check(_ object: Unstructured?) throws {
            let current = Dependency(key, apiVersion: apiVersion, object)
            guard current != self else { return }
            let change = uid.isEmpty ? "was created" : object == nil ? "was deleted" : "has changed"
            throw UserFacingError(
                "the plan is out of date: \(key) \(change)", hint: "create a new plan with `corbel plan`")
        }
    }

    var server: String
    var dependencies: [Dependency]
    var objects: [Unstructured]
    var report: JSONValue

    /// The objects as manifests, for applying.
    public var manifests: [Manifest] {
        objects.enumerated().map { Manifest(object: $1, file: "plan", line: 0, position: $0 + 1) }
    }

    /// The names of the Secrets whose data is in the plan.
    public var secretNames: [String] { objects.filter { $0.hasKind(Secret.groupKind) }.map(\.name) }

    /// - Throws: `UserFacingError` that names the first object that has changed.
    public func verify(with client: any ResourceClient) async throws {
        for dependency in dependencies { try dependency.check(try await client.find(dependency.key)) }
    }

    /// Applies an object only if it has not changed since the plan was made.
    func apply(_ manifest: Manifest, with applier: ObjectApplier) async throws -> AppliedObject {
        let key = manifest.object.key
        for _ in 1..<8 {
            let live = try await applier.client.find(key)
            try dependencies.first { $0.key == key }?.check(live)
            do {
                return try await applier.apply(manifest, resourceVersion: live?.resourceVersion)
            } catch let error as StatusError where error.reason == .conflict {
                // Only a concurrent write, perhaps of the status, is worth another attempt.
                if try await applier.client.find(key)?.resourceVersion == live?.resourceVersion { throw error }
            }
        }
        throw UserFacingError("\(key) is changing too quickly to be updated", hint: "try again in a moment")
    }
}

// MARK: - File format

extension SavedPlan {
    private var content: JSONValue {
        [
            "apiVersion": .string(Self.apiVersion), "kind": "SavedPlan", "server": .string(server),
            "dependencies": .array(dependencies.map(\.json)), "objects": .array(objects.map(\.json)), "report": report,
        ]
    }

    /// The content of the file.
    public var text: String {
        var json = content
        json["digest"] = .string(SHA256Digest.prefixed(of: content.encoded))
        return json.prettyText + "\n"
    }

    /// - Throws: `UserFacingError` if the bytes are not a saved plan, or were edited.
    public init(parsing bytes: [UInt8], file: String) throws {
        let json: JSONValue
        do {
            json = try JSONValue(parsing: bytes)
        } catch {
            throw UserFacingError(
                "\(file) is not a JSON document: \(error)", hint: "save a plan with `corbel plan --out FILE`")
        }
        guard json["kind"]?.stringValue == "SavedPlan", json["apiVersion"]?.stringValue == Self.apiVersion else {
            throw UserFacingError(
                "\(file) is not a plan saved by this version", hint: "save a plan with `corbel plan --out FILE`")
        }
        server = json["server"]?.stringValue ?? ""
        dependencies = (json["dependencies"]?.arrayValue ?? []).map(Dependency.init(json:))
        objects = (json["objects"]?.arrayValue ?? []).map(Unstructured.init(json:))
        report = json["report"] ?? [:]
        guard json["digest"]?.stringValue == SHA256Digest.prefixed(of: content.encoded) else {
            throw UserFacingError(
                "\(file) was changed after it was saved", hint: "create a new plan with `corbel plan`")
        }
    }
}

extension SavedPlan.Dependency {
    var json: JSONValue {
        var json: JSONValue = [
            "apiVersion": .string(apiVersion), "kind": .string(key.kind.kind), "name": .string(key.name),
        ]
        if !key.namespace.isEmpty { json["namespace"] = .string(key.namespace) }
        if !uid.isEmpty { json["uid"] = .string(uid) }
        if !digest.isEmpty { json["digest"] = .string(digest) }
        return json
    }

    init(json: JSONValue) {
        apiVersion = json["apiVersion"]?.stringValue ?? ""
        let group = GroupVersion(apiVersion: apiVersion)?.group ?? ""
        key = ObjectKey(
            GroupKind(group, json["kind"]?.stringValue ?? ""), namespace: json["namespace"]?.stringValue ?? "",
            name: json["name"]?.stringValue ?? "")
        uid = json["uid"]?.stringValue ?? ""
        digest = json["digest"]?.stringValue ?? ""
    }
}
