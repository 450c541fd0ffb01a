/// The plan of an update, as stored in `ClusterUpdate.spec.plan` and printed by `corbel plan -o json`. `UpdatePlan` in
/// the module `Revisions` computes it.
public struct PlanRecord: NestedObject {
    public final class Fields: Sendable {
        public let clusterName = Field<String?>("cluster", "The name of the EdgeCluster.")
        public let title = Field<String?>("title", "The main changes in a few words, such as `Debian 13.1 → 13.2`.")
        public let author = Field<String?>("author", "The users whose changes have caused the update.")
        public let fromRevision = Field<String?>(
            "fromRevision", "The revision that the plan starts from; absent for a new cluster.")
        public let toRevision = Field<String>("toRevision", "The revision that the plan leads to.")
        public let impact = Field<Impact>("impact", "The highest impact of the changes.", ifAbsent: .noOp)
        public let layers = Field<[Layer]>("layers", "The layers that change.")
        public let variables = Field<[Variable]>("variables", "The variables that change.")
        public let settings = Field<[Change]>(
            "settings", "The changes of pools' values, site properties, SSH keys, user data and the backup policy.",
            .omitEmpty)
        public let hosts = Field<[Host]>("hosts", "The hosts in the order of the rollout.")
        public let warnings = Field<[Finding]>("warnings", "What users should know before they approve the update.")
        public let highlights = Field<[String]>(
            "highlights", "New container images, new privileges, and volumes that are deleted.", .omitEmpty)
        public let restarts = Field<[String]>(
            "restarts", "The workloads whose pods are replaced, each with the reason.", .omitEmpty)
        public let irreversible = Field<[String]>("irreversible", "Descriptions of the steps that cannot be undone.")
        public let downtime = Field<String?>(
            "downtime", "Why the update takes the cluster down; absent if it does not.")
        public let steps = Field<[Step]>(
            "steps",
            "For an upgrade to another minor version of Kubernetes: this update, and those that follow it. An approval "
                + "covers them all.", .omitEmpty)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// One of the updates through which a cluster reaches the Kubernetes version of its profile.
    public struct Step: NestedObject {
        public final class Fields: Sendable {
            public let title = Field<String>("title", "What the step leads to, such as `Kubernetes 1.33.6`.")
            public let digest = Field<String>("digest", "The digest of the profiles, packs and values that it uses.")
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }

    /// The titles of the steps that follow this update, as a sentence; `nil` if none does.
    public var laterSteps: String? {
        guard self.steps.count > 1 else { return nil }
        let titles = self.steps.map { $0.title }
        return
            "this update leads to \(titles[0]); its approval also covers the \(titles.count == 2 ? "one" : "ones") to "
            + titles.dropFirst().joined(separator: ", then to ")
    }

    /// The changes to one layer.
    public struct Layer: NestedObject {
        public enum Kind: String, CaseIterable, FieldValue {
            case added = "Added"
            case removed = "Removed"
            case changed = "Changed"
            case unchanged = "Unchanged"
        }

        public final class Fields: Sendable {
            public let name = Field<String>("layer", "The layer's name.")
            public let profile = Field<String>("profile", "The profile that contains the layer.")
            public let type = Field<LayerType>("type", "The type of the layer.", ifAbsent: .addon)
            public let change = Field<Kind>(
                "change", "What happens to the layer. A plan omits unchanged layers.", ifAbsent: .changed)
            public let from = Field<String?>("from", "The pack and its version before the update.")
            public let to = Field<String?>("to", "The pack and its version after the update.")
            public let impact = Field<Impact>("impact", "The highest impact of the layer's changes.", ifAbsent: .noOp)
            public let changes = Field<[Change]>("changes", "The values and objects that change.")
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }

    /// The change of one value or object. Sensitive values are masked, and long parts of an object may be folded.
    public struct Change: NestedObject {
        public final class Fields: Sendable {
            public let path = Field<String>(
                "path",
                "The path of a value, `manifests/KIND NAMESPACE/NAME`, `hooks/KIND NAMESPACE/NAME`, or one of `layer`, "
                    + "`pack`, `version`, `values`, `content`, `readyToProceed`, `resources` and `installPriority`; "
                    + "`…` for changes that are omitted.")
            public let from = Field<JSONValue?>(
                "from", "The value before the update; absent if it is added.", .nullable)
            public let to = Field<JSONValue?>("to", "The value after the update; absent if it is removed.", .nullable)
            public let impact = Field<Impact>("impact", "The impact of the change.", ifAbsent: .noOp)
            private let rule = FieldSchema("rule", "The rule that determined the impact.")
            public let ruleID = Field<String>("rule.id", "The rule's name, such as system-uri.")
            public let ruleText = Field<String>("rule.text", "The rule in words.")
            public let hosts = Field<[String]>("hosts", "The hosts that the change affects.")
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }

    /// The change of one variable. Its impact is that of the values that use it.
    public struct Variable: NestedObject {
        public final class Fields: Sendable {
            public let profile = Field<String>("profile", "The profile that declares the variable.")
            public let name = Field<String>("name", "The variable's name.")
            public let from = Change.fields.from
            public let to = Change.fields.to
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }

    /// The impact on one host.
    public struct Host: JSONView, FieldValue {
        public final class Fields: Sendable {
            public let name = Field<String>("name", "The name of the EdgeHost.")
            public let pool = Field<String>("pool", "The host's pool.")
            public let role = Field<HostPool.Role>("role", "The role of the host.", ifAbsent: .worker)
            public let isWitness = Field<Bool>("witness", "Whether the host runs only a member of etcd.", .omitEmpty)
            public let impact = Field<Impact>("impact", "The highest impact on the host.", ifAbsent: .noOp)
            public let fromRevision = Field<String?>(
                "from", "The revision that the host runs; absent for a new cluster.")
        }

        public static let fields = Fields()
        public var json: JSONValue

        /// Returns `nil` unless this release knows the role and the impact.
        public init?(json: JSONValue) {
            self.json = json
            guard has(\.role), has(\.impact) else { return nil }
        }

        public init(name: String, pool: String, role: HostPool.Role, impact: Impact, fromRevision: String?) {
            json = [:]
            self.name = name
            self.pool = pool
            self.role = role
            self.impact = impact
            self.fromRevision = fromRevision
        }

        public static func decodeField(_ json: JSONValue) -> Host? { Host(json: json) }
    }
}
