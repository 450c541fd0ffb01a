import APIServer
import CorbelAPI
import Effects

/// Sets `spec.update.timeZoneRule` from `spec.update.timeZone`, so that a site can evaluate its maintenance windows
/// without the hub and without a time zone database. Does the same in the spec of a FleetRollout.
struct TimeZoneAdmission: AdmissionPlugin {
    private static let database = "/usr/share/zoneinfo"

    let kinds: Set<GroupKind>? = [EdgeCluster.groupKind, FleetRollout.groupKind]
    let files: any FileReader

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        guard request.subresource.isEmpty, !request.adoptsSiteSpec else { return request.object }
        var object = request.object
        let rule = try await rule(for: request)
        if rule != Self.policy(of: object).timeZoneRule {
            let path = Self.path(in: object) + UpdatePolicy.fields.timeZoneRule.path
            object.json[path: path] = rule.encodedField
        }
        return object
    }

    /// Returns the path of the object that has the time zone.
    private static func path(in object: Unstructured) -> [String] {
        object.hasKind(FleetRollout.groupKind) ? ["spec"] : EdgeCluster.fields.updatePolicy.path
    }

    private static func policy(of object: Unstructured) -> UpdatePolicy {
        UpdatePolicy(json: object.json[path: path(in: object)] ?? [:])
    }

    /// Returns the rule of the object's time zone; `nil` if it sets none.
    private func rule(for request: AdmissionRequest) async throws -> String? {
        guard let zone = Self.policy(of: request.object).timeZone else { return nil }
        if let rule = try await readRule(of: zone) { return rule }
        // A time zone that was removed from the database must not block other changes.
        if let old = request.old.map({ Self.policy(of: $0) }), old.timeZone == zone,
            let rule = old.timeZoneRule
        {
            return rule
        }
        let detail = "must be a time zone in the hub's \(Self.database) (package tzdata), such as Europe/Berlin"
        let field = Self.path(in: request.object).joined(separator: ".") + ".timeZone"
        throw request.invalid([.invalid(field, .string(zone), detail)])
    }

    /// Returns the POSIX TZ string in the footer of the zone's TZif file (RFC 8536); `nil` if there is none.
    private func readRule(of zone: String) async throws -> String? {
        // Without dots, the path cannot leave the database.
        guard zone.wholeMatch(of: /[A-Za-z0-9_+-]+(\/[A-Za-z0-9_+-]+)*/) != nil else { return nil }
        do {
            let content = try await files.read("\(Self.database)/\(zone)", limit: 65_536)
            let lines = content.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
            let rule = String(repairing: lines.dropLast().last ?? [])
            return TimeZoneRule(rule) == nil ? nil : rule
        } catch is EffectError {
            return nil
        }
    }
}
