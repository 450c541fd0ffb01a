public import CorbelAPI

/// A change of a cluster, with everything that its rehearsal needs.
public struct ProposedChange: Sendable, Hashable {
    /// The stored cluster, or the cluster with the proposed spec.
    public var cluster: EdgeCluster
    /// The revision that the cluster runs.
    public var from: ClusterRevision
    /// The target revision.
    public var to: ClusterRevision
    public var plan: UpdatePlan
    /// How long the steps take on the cluster's hosts.
    public var durations: StepDurations
    /// Revisions other than `from` and `to` that hosts run after an interrupted rollout, oldest first.
    public var origins: [ClusterRevision]
    /// What runs at the site; empty if the change does not depend on it.
    public var site = SiteWorkloads()
    /// How long the cluster's earlier updates of the same kind took, in whole seconds.
    public var precedents: [Duration] = []

    /// - Parameter revisions: Revisions of the cluster, including all that hosts run according to the plan.
    public init(
        cluster: EdgeCluster, from: ClusterRevision, to: ClusterRevision, plan: UpdatePlan,
        revisions: [ClusterRevision] = [], durations: StepDurations = .defaults
    ) {
        self.cluster = cluster
        self.from = from
        self.to = to
        self.plan = plan
        self.durations = durations
        let origins = Set(plan.hosts.compactMap { $0.fromRevision }).subtracting([from.name, to.name])
        self.origins = revisions.filter { origins.contains($0.name) }.sorted { $0.precedes($1) }
    }

    /// Creates the change that an update makes.
    ///
    /// - Parameters:
    ///   - from: The revision that the cluster as a whole runs.
    ///   - to: The revision that the update leads to.
    ///   - revisions: The cluster's revisions.
    ///   - history: The cluster's updates.
    public init(
        of update: ClusterUpdate, cluster: EdgeCluster, from: ClusterRevision, to: ClusterRevision,
        revisions: [ClusterRevision], history: [ClusterUpdate]
    ) {
        self.init(
            cluster: cluster, from: from, to: to, plan: UpdatePlan(update.plan, from: from, to: to),
            revisions: revisions, durations: StepDurations(observedIn: history))
        findPrecedents(in: history)
    }

    /// The input of a rehearsal in a subprocess: `{cluster, from, to, plan, origins, durations, site, precedents}`.
    public var json: JSONValue {
        [
            "cluster": cluster.json, "from": from.json, "to": to.json, "plan": plan.record.json,
            "origins": .array(origins.map(\.json)), "durations": durations.json, "site": site.json,
            "precedents": .array(precedents.map { .integer($0.components.seconds) }),
        ]
    }

    /// - Throws: `badRequest` naming the missing field.
    public init(json: JSONValue) throws {
        func part(_ name: String) throws -> JSONValue {
            guard let part = json[name], part.objectValue != nil else {
                throw StatusError(.badRequest, "\(name): an object is missing")
            }
            return part
        }
        let (from, to) = (ClusterRevision(json: try part("from")), ClusterRevision(json: try part("to")))
        self.init(
            cluster: EdgeCluster(json: try part("cluster")), from: from, to: to,
            plan: UpdatePlan(PlanRecord(json: try part("plan")), from: from, to: to),
            revisions: (json["origins"]?.arrayValue ?? []).map(ClusterRevision.init(json:)),
            durations: StepDurations(json: json["durations"] ?? []))
        site = SiteWorkloads(json: json["site"] ?? [:])
        precedents = (json["precedents"]?.arrayValue ?? []).compactMap(\.intValue).map { .seconds($0) }
    }
}
