import APIMachinery
import APIServer
import CorbelAPI
import Effects
import ClusterControllers

/// Validates what the schema of a cluster cannot express. Problems that existed before do not prevent other changes
/// or the deletion of the cluster, which may be older than a rule.
struct ClusterAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeCluster.groupKind]

    func admit(_ request: AdmissionRequest) throws -> Unstructured {
        guard request.subresource.isEmpty, !request.takesSiteOver else { return request.object }
        let known = request.old.map { ClusterValidation.problems(of: EdgeCluster($0)) } ?? []
        let problems = ClusterValidation.problems(of: EdgeCluster(request.object)).filter { !known.contains($0) }
        guard problems.isEmpty else {
            throw StatusError.invalid(request.object.groupKind, request.object.name, problems)
        }
        return request.object
    }
}

/// Adds the rule of the time zone in which a cluster has its maintenance windows. A site decides with that rule alone,
/// without the hub and a time zone database.
struct TimeZoneAdmission: AdmissionPlugin {
    private static let database = "/usr/share/zoneinfo"

    let kinds: Set<GroupKind>? = [EdgeCluster.groupKind]
    let files: any FileReader

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        guard request.subresource.isEmpty, !request.takesSiteOver else { return request.object }
        var object = request.object
        object.json["spec", "update", "timeZoneRule"] = nil
        guard let name = object.spec["update", "timeZone"] else { return object }
        // A time zone that the database no longer has does not prevent other changes.
        let before = request.old?.spec["update"]
        let known = before?["timeZone"] == name ? before?["timeZoneRule"] : nil
        guard let rule = try await rule(of: name.stringValue ?? "") ?? known else {
            let detail =
                "must be a time zone in \(Self.database) on the hub's machine, such as Europe/Berlin; the package "
                + "tzdata provides them"
            throw StatusError.invalid(
                object.groupKind, object.name, [.invalid("spec.update.timeZone", name, detail)])
        }
        object.json["spec", "update", "timeZoneRule"] = rule
        return object
    }

    /// Returns the rule at the end of the time zone's file, or `nil` if there is none.
    private func rule(of name: String) async throws -> JSONValue? {
        // No dots, so that the path stays below the directory.
        guard name.wholeMatch(of: /[A-Za-z0-9_+-]+(\/[A-Za-z0-9_+-]+)*/) != nil else { return nil }
        do {
            let content = try await files.read("\(Self.database)/\(name)", limit: 65_536)
            let lines = content.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
            let rule = String(decoding: lines.dropLast().last ?? [], as: UTF8.self)
            return TimeZoneRule(rule) == nil ? nil : .string(rule)
        } catch is EffectError {
            return nil
        }
    }
}

/// Validates the pools of a cluster against each other, which no schema can. As with ``ClusterAdmission``, problems
/// that existed before do not prevent other changes.
struct PoolAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeCluster.groupKind]

    func admit(_ request: AdmissionRequest) throws -> Unstructured {
        guard request.subresource.isEmpty, !request.object.isDeleting else { return request.object }
        if request.takesSiteOver { return request.object }
        let accepted = (request.old?.status["pools"]?.arrayValue ?? []).map(HostPool.init(json:))
        let known = request.old.map { Self.problems(of: $0, accepted: accepted) } ?? []
        let problems = Self.problems(of: request.object, accepted: accepted).filter { !known.contains($0) }
        guard problems.isEmpty else {
            // If the spec violates the schema, as a misspelt role does, these problems only follow from that.
            try request.definition.requireValid(request.object, old: request.old)
            throw StatusError.invalid(request.object.groupKind, request.object.name, problems)
        }
        return request.object
    }

    private static func problems(of cluster: Unstructured, accepted: [HostPool]) -> [FieldError] {
        let syntax = (cluster.spec["pools"]?.arrayValue ?? []).enumerated().flatMap { index, pool in
            LabelSyntax.problems(of: pool["labels"], at: "spec.pools[\(index)].labels")
                + problems(of: pool["taints"]?.arrayValue ?? [], at: "spec.pools[\(index)].taints")
        }
        return PoolValidation.problems(of: EdgeCluster(cluster).pools, accepted: accepted) + syntax
    }

    /// Returns the problems for which an API server refuses a node with these taints. Their keys and values have the
    /// syntax of labels.
    private static func problems(of taints: [JSONValue], at path: String) -> [FieldError] {
        taints.enumerated().flatMap { index, taint -> [FieldError] in
            let field = "\(path)[\(index)]"
            let isRepeated = taints[..<index].contains { $0["key"] == taint["key"] && $0["effect"] == taint["effect"] }
            if isRepeated {
                return [FieldError(.duplicate, field, value: taint, "another taint has the same key and effect")]
            }
            return LabelSyntax.problems(of: [taint["key"]?.stringValue ?? "": taint["value"] ?? ""], at: field)
        }
    }
}

/// Validates the addresses of a cluster while it is pending, and makes them immutable afterwards, when certificates,
/// pods and services use them.
struct NetworkAdmission: AdmissionPlugin {
    private static let fields = ["podCIDR", "serviceCIDR", "controlPlaneEndpoint"]

    let kinds: Set<GroupKind>? = [EdgeCluster.groupKind]

    func admit(_ request: AdmissionRequest) throws -> Unstructured {
        // An unchanged cluster may be older than a rule.
        guard request.subresource.isEmpty, !request.takesSiteOver, request.old?.spec != request.object.spec else {
            return request.object
        }
        let network = network(of: request.object, request.definition)
        let problems =
            if let old = request.old, EdgeCluster(old).phase != .pending {
                Self.changes(from: self.network(of: old, request.definition), to: network)
            } else {
                ClusterNetwork(network ?? [:]).problems
            }
        guard problems.isEmpty else {
            throw StatusError.invalid(request.object.groupKind, request.object.name, problems)
        }
        return request.object
    }

    private static func changes(from before: JSONValue?, to after: JSONValue?) -> [FieldError] {
        fields.filter { before?[$0] != after?[$0] }.map { field in
            .invalid(
                "spec.network.\(field)", after?[field] ?? .null,
                "must remain \(before?[field]?.encodedText ?? "unset") once provisioning has begun; to use other "
                    + "addresses, delete the cluster and create it again")
        }
    }

    /// Returns the network of a cluster with its defaults.
    private func network(of cluster: Unstructured, _ definition: ResourceDefinition) -> JSONValue? {
        var whole = cluster
        whole.json["spec", "network"] = cluster.spec["network"] ?? [:]
        return definition.applyDefaults(to: whole).spec["network"]
    }
}

extension AdmissionRequest {
    /// Whether a restored hub adopts at once what a site has reached step by step.
    fileprivate var takesSiteOver: Bool {
        old?.isRestored == true && user.name == HubServer.systemUser.name
    }
}
