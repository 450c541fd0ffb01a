public import CorbelAPI
import Reports
public import Revisions

/// What a user should know about an update besides its plan, at the time of the approval.
public struct UpdateFindings: Sendable {
    let json: JSONValue

    init(json: JSONValue) { self.json = json }

    /// - Parameter preflight: The current checks; `nil` to use those of the update's forecast.
    public init(of update: ClusterUpdate, after preflight: Preflight?) {
        let findings = preflight?.findings ?? ForecastRecord(of: update)?.findings ?? []
        var json: JSONValue = ["findings": .array(findings.map(\.json))]
        json["window"] = preflight?.window.map { .string($0.text) }
        json["fallback"] = preflight?.fallback.map { .string($0) }
        json["forecast"] = ForecastText(update: update, after: preflight).sentence.map { .string($0) }
        self.json = json
    }

    public var findings: [Finding] { (json["findings"]?.arrayValue ?? []).map { Finding(json: $0) } }
    /// The maintenance window that the update would wait for, as a sentence.
    public var window: String? { json["window"]?.stringValue }
    /// What the site does if the new OS image cannot reach the hub, as a sentence.
    public var fallback: String? { json["fallback"]?.stringValue }
    /// The forecast as a sentence.
    public var forecast: String? { json["forecast"]?.stringValue }
}
