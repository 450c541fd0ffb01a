import CorbelAPI
import Distributions

/// What a reviewer should not overlook among the changed objects: new container images, new privileges, and data
/// that is deleted.
enum Highlights {
    /// The pod's fields that share something of the host, with the words for them.
    private static let hostNamespaces = [
        ("hostNetwork", "network"), ("hostPID", "processes"), ("hostIPC", "shared memory"),
    ]
    /// The verbs with which a subject can gain permissions that it does not have.
    private static let escalatingVerbs: Set = ["bind", "escalate", "impersonate"]

    /// What a role must not be able to create unnoticed, since a pod can use any Secret of its namespace.
    private static let workloads: Set = ["pods", "daemonsets", "deployments", "statefulsets", "jobs", "cronjobs"]

    /// Returns one sentence for each highlight of the changes.
    ///
    /// - Parameter namesImages: `false` for a new cluster, in which every image is new.
    static func sentences(of changes: [PlanRecord.Change], namesImages: Bool) -> [String] {
        let objects = changes.compactMap(ObjectDiff.init)
        let known = Set(objects.flatMap { containers(of: $0.old).compactMap { $0["image"]?.stringValue } })
        return objects.flatMap { object -> [String] in
            let images = Set(containers(of: object.new).compactMap { $0["image"]?.stringValue }).subtracting(known)
            let gained = privileges(of: object.new).subtracting(privileges(of: object.old))
            let phrases =
                (namesImages ? images.sorted() : []).map { "runs the new image \($0)" } + gained.sorted()
                + relaxations(from: object.old, to: object.new)
            let loss = object.new == nil ? object.old.flatMap(dataLoss) : nil
            return (phrases + [loss].compactMap(\.self)).map { "\(object.title) \($0)" }
        }
    }

    private static func containers(of object: Unstructured?) -> [JSONValue] {
        let pod = object?.podTemplate?["spec"]
        return ["initContainers", "containers"].flatMap { pod?[$0]?.arrayValue ?? [] }
    }

    private static func privileges(of object: Unstructured?) -> Set<String> {
        guard let object else { return [] }
        var found: [String] = []
        let pod = object.podTemplate?["spec"] ?? [:]
        found += hostNamespaces.filter { pod[$0.0] == true }.map { "uses the host's \($0.1)" }
        for volume in pod["volumes"]?.arrayValue ?? [] {
            guard let path = volume["hostPath", "path"]?.stringValue else { continue }
            let mounts = containers(of: object).flatMap { $0["volumeMounts"]?.arrayValue ?? [] }
            found.append("mounts the host's \(path)")
            if mounts.contains(where: { $0["name"] == volume["name"] && $0["readOnly"] != true }) {
                found.append("can write to the host's \(path)")
            }
        }
        for context in ([pod] + containers(of: object)).compactMap({ $0["securityContext"] }) {
            if context["runAsUser"] == 0 { found.append("runs as root") }
            if context["allowPrivilegeEscalation"] == true { found.append("allows privilege escalation") }
            if context["seccompProfile", "type"] == "Unconfined" { found.append("runs without seccomp") }
        }
        if object.hasKind(Namespace.groupKind), object.label(PodSecurityLevel.label) == "privileged" {
            found.append("admits privileged pods")
        }
        for container in containers(of: object) {
            let (name, context) = (container["name"]?.stringValue ?? "", container["securityContext"] ?? [:])
            if context["privileged"] == true { found.append("runs the container \(name) privileged") }
            let ports = (container["ports"]?.arrayValue ?? []).compactMap { $0["hostPort"]?.intValue }
            found += ports.map { "listens on the host's port \($0)" }
            found += (context["capabilities", "add"]?.stringList ?? []).map { "gets the capability \($0)" }
        }
        if object.kind.hasSuffix("WebhookConfiguration") { found.append("intercepts requests to the API server") }
        return Set(found + (object.groupKind.group == APIGroup.accessControl ? permissions(in: object) : []))
    }

    /// Returns the restrictions that an object had and loses, and a change of its identity.
    private static func relaxations(from old: Unstructured?, to new: Unstructured?) -> [String] {
        guard let old, let new else { return [] }
        func dropped(_ object: Unstructured) -> Int {
            containers(of: object).count { $0["securityContext", "capabilities", "drop"]?.stringList?.isEmpty == false }
        }
        let accounts = [old, new].map { $0.podTemplate?["spec", "serviceAccountName"]?.stringValue ?? "default" }
        let levels = [old, new].map { $0.label(PodSecurityLevel.label) }
        let phrases: [(Bool, String)] = [
            (accounts[0] != accounts[1], "runs as another service account, \(accounts[1])"),
            (dropped(new) < min(dropped(old), containers(of: new).count), "no longer drops capabilities"),
            (
                levels[0] == "restricted" && levels[1] == "baseline" || levels[0] != nil && levels[1] == nil,
                "admits pods with more privileges"
            ),
        ]
        return phrases.filter(\.0).map(\.1)
    }

    /// Returns the far-reaching permissions of a role, or what a binding grants in the whole cluster.
    private static func permissions(in object: Unstructured) -> [String] {
        if let role = object.json["roleRef", "name"]?.stringValue {
            guard object.hasKind(ClusterRoleBinding.groupKind) || role.hasSuffix("admin") else { return [] }
            return (object.json["subjects"]?.arrayValue ?? []).map {
                "grants \(role) to the \($0["kind"]?.stringValue ?? "") \($0["name"]?.stringValue ?? "")"
            }
        }
        return (object.json["rules"]?.arrayValue ?? []).flatMap { rule -> [String] in
            let (verbs, resources) = (rule["verbs"]?.stringList ?? [], rule["resources"]?.stringList ?? [])
            let sensitive = resources.filter {
                ["*", "secrets", "pods/exec", "nodes/proxy", "serviceaccounts/token"].contains($0)
                    || workloads.contains($0) && (verbs.contains("create") || verbs.contains("*"))
            }
            let named = escalatingVerbs.isDisjoint(with: verbs) ? sensitive : resources
            return named.map { "allows \(verbs.sorted().joined(separator: ", ")) on \($0)" }
        }
    }

    /// Returns the data that goes with an object that is deleted.
    private static func dataLoss(_ object: Unstructured) -> String? {
        switch object.kind {
        case "Secret": "is deleted, with its passwords or keys"
        case "Namespace": "is deleted, with everything in it, unless it has a PersistentVolumeClaim"
        case "CustomResourceDefinition": "is deleted, with every object of its kind"
        default: nil
        }
    }
}
