public import CorbelAPI
public import Revisions

/// The parts of a plan that only the hub can compute, because they take Helm, the registry or the hub's keys.
///
/// Failures are `StatusError`s.
public protocol PlanningService: Sendable {
    /// Resolves a cluster as the hub's controllers would. It creates no object.
    func resolve(_ request: PlanRequest) async throws -> PlanResolution

    /// Checks the objects and container images that a planned revision adds to a cluster, or changes.
    func check(_ revision: ClusterRevision, of cluster: EdgeCluster) async throws -> ContentCheck

    /// Has the cluster's provider check the machine templates. The request's only object is the Secret with the
    /// credentials.
    func checkProvider(_ request: PlanRequest) async throws -> [Finding]

    /// Requests the workloads of an EdgeCluster from its site. The report says why if that is not possible.
    func workloads(at cluster: ObjectKey) async throws -> SiteWorkloads

    /// Returns a copy of a stored or planned revision in which all layers embed their objects.
    ///
    /// - Throws: `notFound` if the registry lacks a blob.
    func embedded(_ revision: ClusterRevision) async throws -> ClusterRevision
}

extension PlanningService {
    /// Returns revisions that hosts run with their objects. One whose objects are lost, as after a restore, stays as it
    /// is.
    func embedded(origins: [ClusterRevision]) async throws -> [ClusterRevision] {
        var all: [ClusterRevision] = []
        for revision in origins {
            do {
                all.append(try await embedded(revision))
            } catch let error as StatusError where error.reason == .notFound {
                all.append(revision)
            }
        }
        return all
    }
}

/// The outcome of a ``PlanRequest``.
public enum PlanResolution: Sendable, Hashable {
    /// The content as the hub would store it: its layers refer to blobs. It has no secret values.
    case resolved(ResolvedRevision)
    /// One line for each problem.
    case invalid([String])

    /// `{spec, warnings, steps}` or `{problems}`.
    public var json: JSONValue {
        switch self {
        case .resolved(let resolved):
            [
                "spec": resolved.spec, "warnings": .array(resolved.warnings.map(\.json)),
                "steps": .array(resolved.steps.map(\.json)),
            ]
        case .invalid(let problems): ["problems": JSONValue(problems)]
        }
    }

    init(json: JSONValue) {
        guard let spec = json["spec"] else {
            self = .invalid((json["problems"]?.arrayValue ?? []).compactMap(\.stringValue))
            return
        }
        let warnings = (json["warnings"]?.arrayValue ?? []).map { Finding(json: $0) }
        let steps = (json["steps"]?.arrayValue ?? []).map { PlanRecord.Step(json: $0) }
        self = .resolved(ResolvedRevision(spec: spec, warnings: warnings, steps: steps))
    }
}
