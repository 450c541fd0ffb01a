import ArgumentParser
import CorbelAPI
import Planning
import Reports

/// `KIND NAME` or `KIND/NAME`.
struct ObjectArgument: Hashable {
    var kind: String
    var name: String?

    /// - Throws: ``UserFacingError`` if there are two names.
    init(_ kind: String, _ name: String?) throws(UserFacingError) {
        let parts = kind.split(separator: "/", maxSplits: 1).map(String.init)
        if let name, parts.count == 2 {
            throw UserFacingError("\(kind) already has a name, but \(name) follows", hint: "name only one object")
        }
        self.kind = parts.first ?? kind
        self.name = name ?? (parts.count == 2 ? parts[1] : nil)
    }
}

extension ObjectArgument {
    /// A cluster has the same name in Cluster API, so `cluster/site` is accepted too.
    private static let rolloutKinds = KindResolver(
        ResourceRegistry([EdgeCluster.definition, Cluster.definition, ClusterUpdate.definition]))

    /// Returns the name of a cluster or an update. It may follow its kind, as `kubectl rollout` takes it: `ec/site`.
    static func clusterOrUpdate(_ text: String) throws -> String {
        let object = try ObjectArgument(text, nil)
        guard let name = object.name else { return text }
        guard (try? rolloutKinds.resolve(object.kind)) != nil else {
            throw ValidationError("the kind must be edgecluster or clusterupdate, not \"\(object.kind)\"")
        }
        return name
    }
}
