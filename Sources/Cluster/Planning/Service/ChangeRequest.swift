public import CorbelAPI
public import Reports
public import ResourceClient
import Revisions

/// Asks the hub what an apply would do. The hub makes the plan with the permissions of the user, so a plan does not
/// depend on the release of `corbel` that shows it.
public struct ChangeRequest: Sendable {
    /// The objects to apply; empty for the pending changes of all clusters.
    public var manifests: [Manifest]
    /// The name of the only cluster to plan; `nil` for all.
    public var cluster: String?
    /// The URL at which the client reaches the hub, if it wants a plan to save.
    public var savedFor: String?
    /// Whether the plan shows every object in full, however long it is.
    public var isFull = false
    /// Whether the plan has notes about the values of changed profiles that no cluster uses.
    public var checksUnusedProfiles = false
    /// The outcomes of the client's rehearsals, by ``key(of:)``; `nil` for a plan without forecasts. A rehearsal takes
    /// seconds of a processor for each cluster, so the hub leaves those of plans to their clients.
    var forecasts: [String: JSONValue]?

    public init(manifests: [Manifest], cluster: String? = nil, savedFor: String? = nil) {
        self.manifests = manifests
        self.cluster = cluster
        self.savedFor = savedFor
    }

    /// The request without its objects, which travel by digest.
    var json: JSONValue {
        let sources = manifests.map { manifest -> JSONValue in
            [.string(manifest.file), JSONValue(manifest.line), JSONValue(manifest.position)]
        }
        var json: JSONValue = ["sources": .array(sources)]
        json["name"] = cluster.map { .string($0) }
        json["savedFor"] = savedFor.map { .string($0) }
        json["full"] = .bool(isFull)
        json["checksUnusedProfiles"] = .bool(checksUnusedProfiles)
        json["rehearses"] = .bool(forecasts != nil)
        return json
    }

    /// The manifests, and then the forecasts: those of a fleet would not fit into one request.
    var objects: [Unstructured] {
        let outcomes = (forecasts ?? [:]).sorted { $0.key < $1.key }.map {
            Unstructured(json: ["metadata": ["name": .string($0.key)], "outcome": $0.value])
        }
        return manifests.map(\.object) + outcomes
    }

    public init(json: JSONValue, objects: [Unstructured]) {
        let sources = json["sources"]?.arrayValue ?? objects.map { _ in [] }
        manifests = zip(objects, sources).map { object, source in
            let parts = source.arrayValue ?? []
            let numbers = parts.compactMap(\.intValue)
            return Manifest(
                object: object, file: parts.first?.stringValue ?? "request", line: numbers.first ?? 0,
                position: numbers.last ?? 1)
        }
        cluster = json["name"]?.stringValue
        savedFor = json["savedFor"]?.stringValue
        isFull = json["full"] == true
        checksUnusedProfiles = json["checksUnusedProfiles"] == true
        guard json["rehearses"] == true else { return }
        forecasts = Dictionary(objects.dropFirst(sources.count).map { ($0.name, $0.json["outcome"] ?? [:]) }) { $1 }
    }

    static func key(of change: ProposedChange) -> String {
        "\(change.cluster.namespace)/\(change.from.name)/\(change.to.name)"
    }

    /// Makes the plan, at the hub.
    ///
    /// - Returns: A ``ChangePlan``, or `{"rehearse": [change]}` if forecasts are missing.
    /// - Throws: `UserFacingError` if there is no such plan.
    public func response(
        in namespace: String, client: any ResourceClient, planning: any PlanningService, images: ImageCatalog,
        now: Timestamp
    ) async throws -> JSONValue {
        let applier = ObjectApplier(client: client, kinds: KindResolver(.hub), namespace: namespace)
        var draft = try await PlanDraft(
            manifests: manifests, cluster: cluster, applier: applier, planning: planning, images: images, now: now)
        var (missing, notes): ([JSONValue], [String]) = ([], [])
        if let forecasts {
            notes = try await draft.addForecasts(client) { change in
                guard let outcome = forecasts[Self.key(of: change)] else {
                    missing.append(change.json)
                    return nil
                }
                if let failure = outcome["error"] { return .failure(UserFacingError(json: failure)) }
                return .success(
                    PlanForecast(json: outcome["json"] ?? [:], text: outcome["text"]?.stringValue ?? ""))
            }
        }
        guard missing.isEmpty else { return ["rehearse": .array(missing)] }
        if checksUnusedProfiles { notes += try await draft.notesAboutUnusedProfiles() }
        var report = draft.report
        for index in report.clusters.indices { report.clusters[index].plan.isFolded = !isFull }
        return ChangePlan(report, saved: savedFor.map(draft.saved), notes: notes).json
    }
}

/// The hub's response to a ``ChangeRequest``.
public struct ChangePlan: Sendable {
    let json: JSONValue

    init(json: JSONValue) { self.json = json }

    init(_ report: PlanReport, saved: SavedPlan?, notes: [String]) {
        let verdict = Verdict(of: report)
        var json: JSONValue = [
            "report": report.json, "text": .string(report.text), "notes": JSONValue(notes),
            "failures": .array(report.failed.map(\.failure.json)),
            "failuresBelowText": .array(report.failed.map(\.failureBelowPlan.json)),
            "errors": .array(verdict.errors.map(\.json)), "warnings": JSONValue(verdict.warnings),
        ]
        if report.failed.isEmpty { json["saved"] = saved.map { .string($0.text) } }
        self.json = json
    }

    /// The ``PlanReport`` for programs, and for people.
    public var report: JSONValue { json["report"] ?? [:] }
    public var text: String { json["text"]?.stringValue ?? "" }
    public var hasChanges: Bool { report["hasChanges"] == true }
    /// Why a cluster has no forecast, if that is no failure, and what is known about profiles that no cluster uses.
    public var notes: [String] { json["notes"]?.stringList ?? [] }
    /// The clusters that could not be planned or rehearsed.
    public var failures: [UserFacingError] { errors("failures") }
    /// The same, without what ``text`` says already.
    public var failuresBelowText: [UserFacingError] { errors("failuresBelowText") }

    public var verdict: Verdict {
        var verdict = Verdict()
        (verdict.errors, verdict.warnings) = (errors("errors"), json["warnings"]?.stringList ?? [])
        return verdict
    }

    /// Returns the plan for `corbel apply --plan`; `nil` unless it was requested and has no failures.
    public func saved() throws -> SavedPlan? {
        try json["saved"]?.stringValue.map { try SavedPlan(parsing: Array($0.utf8), file: "the hub's plan") }
    }

    private func errors(_ key: String) -> [UserFacingError] {
        (json[key]?.arrayValue ?? []).map(UserFacingError.init(json:))
    }
}
