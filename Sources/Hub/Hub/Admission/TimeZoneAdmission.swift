import APIServer
import CorbelAPI
import Effects

/// Sets `spec.update.timeZoneRule` from `spec.update.timeZone`, so that a site can evaluate its maintenance windows
/// without the hub and without a time zone database.
struct TimeZoneAdmission: AdmissionPlugin {
    private static let database = "/usr/share/zoneinfo"

    let kinds: Set<GroupKind>? = [EdgeCluster.groupKind]
    let files: any FileReader

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        guard request.subresource.isEmpty, !request.adoptsSiteSpec else { return request.object }
        var cluster = EdgeCluster(request.object)
        let rule = try await rule(for: request)
        if rule != cluster.updatePolicy.timeZoneRule { cluster.updatePolicy.timeZoneRule = rule }
        return Unstructured(cluster)
    }

    /// Returns the rule of the cluster's time zone; `nil` if it sets none.
    private func rule(for request: AdmissionRequest) async throws -> String? {
        guard let zone = EdgeCluster(request.object).updatePolicy.timeZone else { return nil }
        if let rule = try await readRule(of: zone) { return rule }
        // A time zone that was removed from the database must not block other changes.
        if let old = request.old.map({ EdgeCluster($0).updatePolicy }), old.timeZone == zone,
            let rule = old.timeZoneRule
        {
            return rule
        }
        let detail = "must be a time zone in the hub's \(Self.database) (package tzdata), such as Europe/Berlin"
        throw request.invalid([.invalid("spec.update.timeZone", .string(zone), detail)])
    }

    /// Returns the POSIX TZ string in the footer of the zone's TZif file (RFC 8536); `nil` if there is none.
    private func readRule(of zone: String) async throws -> String? {
        // Without dots, the path cannot leave the database.
        guard zone.wholeMatch(of: /[A-Za-z0-9_+-]+(\/[A-Za-z0-9_+-]+)*/) != nil else { return nil }
        do {
            let content = try await files.read("\(Self.database)/\(zone)", limit: 65_536)
            let lines = content.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
            let rule = String(decoding: lines.dropLast().last ?? [], as: UTF8.self)
            return TimeZoneRule(rule) == nil ? nil : rule
        } catch is EffectError {
            return nil
        }
    }
}
