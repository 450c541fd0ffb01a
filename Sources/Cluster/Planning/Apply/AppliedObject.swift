import APIMachinery
public import CorbelAPI

/// The result of applying an object.
public struct AppliedObject: Sendable, Hashable {
    public enum Action: String, Sendable {
        case created, configured, unchanged
    }

    public var action: Action
    /// The object that the server returned. After a dry run, it is not stored.
    public var object: Unstructured
    /// The live object before the apply; `nil` if it did not exist.
    var before: Unstructured?
    var resource: GroupResource
    /// The conflicts with other field managers that a dry run has found.
    var conflicts: [StatusError.Cause] = []
    /// The hosts that stay in a cluster although the applied pools omit them, because another field manager has
    /// added them.
    var keptHosts: [String] = []

    /// What the user has to know about ``keptHosts``, and about a host's new network settings.
    var warnings: [String] {
        let isHost = object.hasKind(EdgeHost.groupKind) && object.spec["site"] != before?.spec["site"]
        let network = isHost ? EdgeHost(object).site.network.warnings(at: "spec.site.network") : []
        return network
            + keptHosts.map { host in
                "\(object.name) keeps \(host), which the file omits, because another tool has added that host; "
                    + "to remove "
                    + "the host, run `corbel cluster remove-host \(object.name) \(host) -n \(object.namespace)`"
                    + ", which loses the host's local volumes"
            }
    }

    /// `edgecluster.corbel.dev/site configured`, as kubectl prints it.
    public var line: String { "\(title) \(action.rawValue)" }

    /// For example, `edgecluster.corbel.dev/site`.
    var title: String {
        let singular = object.kind.lowercased() + (resource.group.isEmpty ? "" : ".\(resource.group)")
        return "\(singular)/\(object.name)"
    }

    /// `{apiVersion, kind, namespace?, name, action, conflicts?: [{field, message}]}`.
    var json: JSONValue {
        var json = object.reference
        json["action"] = .string(action.rawValue)
        if !conflicts.isEmpty {
            json["conflicts"] = .array(
                conflicts.map { ["field": .string($0.field), "message": .string($0.message)] })
        }
        return json
    }
}

extension Unstructured {
    /// The fields that identify the object in a result: `{apiVersion, kind, namespace?, name}`.
    var reference: JSONValue {
        var json: JSONValue = ["apiVersion": .string(apiVersion), "kind": .string(kind), "name": .string(name)]
        if !namespace.isEmpty { json["namespace"] = .string(namespace) }
        return json
    }

    /// The object without its status and the metadata that the server sets.
    var withoutServerFields: JSONValue {
        var json = json
        for field in ["resourceVersion", "generation", "managedFields", "creationTimestamp", "uid"] {
            json["metadata", field] = nil
        }
        json["status"] = nil
        return json
    }
}
