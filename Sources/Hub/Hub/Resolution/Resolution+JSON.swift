import CorbelAPI
import Digests
import Revisions

// The forms in which a resolution travels between the hub and its workers.

/// A `ResolutionResult` whose content only a worker parses.
struct EncodedResult: Sendable, Hashable {
    private(set) var json: JSONValue = [:]
    private(set) var bytes: [UInt8] = []

    static func objects(_ list: [UInt8], warnings: [String]) -> EncodedResult {
        EncodedResult(
            json: ["digest": .string(SHA256Digest.prefixed(of: list)), "warnings": JSONValue(warnings)], bytes: list)
    }

    static func text(_ bytes: [UInt8]) -> EncodedResult { EncodedResult(bytes: bytes) }
    static func failure(_ message: String) -> EncodedResult { EncodedResult(json: ["failure": .string(message)]) }

    var isFailure: Bool { json["failure"] != nil }
}

extension ResolutionInput {
    /// Everything but the results.
    var json: JSONValue {
        var json: JSONValue = [
            "cluster": cluster.json, "profiles": .array(profiles.map(\.json)), "packs": .array(packs.map(\.json)),
            "secrets": .array(secrets.map(\.json)), "fingerprintKey": .string(Base64.encode(fingerprintKey)),
        ]
        json["running"] = running?.json
        json["newestKubernetes"] = newestKubernetes.map { .string("\($0)") }
        json["predatesPodSecurity"] = .bool(predatesPodSecurity)
        json["renewalsDueBy"] = renewalsDueBy.map { .string($0.rfc3339) }
        return json
    }

    init(json: JSONValue) {
        self.init(
            cluster: EdgeCluster(json: json["cluster"] ?? [:]),
            profiles: json.list("profiles").map { ClusterProfile(json: $0) },
            packs: json.list("packs").map { Pack(json: $0) }, secrets: json.list("secrets").map { Secret(json: $0) },
            running: json["running"].map { ClusterRevision(json: $0) },
            newestKubernetes: SemanticVersion(json.text("newestKubernetes")))
        hasRegistry = true
        predatesPodSecurity = json["predatesPodSecurity"] == true
        renewalsDueBy = Timestamp(rfc3339: json.text("renewalsDueBy"))
        fingerprintKey = Base64.decode(json.text("fingerprintKey")) ?? []
    }
}

extension Resolution {
    /// Returns the resolution of profiles that exceed a limit of the workers.
    static func exceeding(_ message: String) -> Resolution {
        .invalid([ProfileProblem(.revisionTooLarge, field: "spec.profiles", message)])
    }

    var json: JSONValue {
        switch self {
        case .invalid(let problems): return ["problems": .array(problems.map(\.json))]
        case .pending(let requests): return ["requests": .array(requests.map(\.json))]
        case .resolved(let resolved):
            let secrets = JSONObject(resolved.layerSecrets.map { ($0.key, JSONValue($0.value)) }) { $1 }
            return [
                "spec": resolved.spec, "warnings": .array(resolved.warnings.map(\.json)), "secrets": .object(secrets),
                "steps": .array(resolved.steps.map(\.json)),
            ]
        }
    }

    init(json: JSONValue) {
        if let spec = json["spec"] {
            var resolved = ResolvedRevision(spec: spec, warnings: json.list("warnings").map { Finding(json: $0) })
            resolved.steps = json.list("steps").map { PlanRecord.Step(json: $0) }
            for (layer, entries) in json["secrets"]?.objectValue ?? [:] {
                resolved.layerSecrets[layer] = entries.stringMap
            }
            self = .resolved(resolved)
        } else if let problems = json["problems"]?.arrayValue {
            self = .invalid(problems.map { ProfileProblem(json: $0) })
        } else {
            self = .pending(json.list("requests").map { ResolutionRequest(json: $0) })
        }
    }
}

extension ResolutionRequest {
    var json: JSONValue {
        switch self {
        case .manifest(let blob): ["manifest": blob.json]
        case .systemImageDigest(let reference, let source):
            ["systemImage": .string(reference), "source": source?.json ?? [:]]
        case .kubernetesImageDigest(let reference): ["kubernetesImage": .string(reference)]
        case .agentImageDigest(let reference): ["agentImage": .string(reference)]
        case .containerImageDigests(let names): ["containerImages": JSONValue(names)]
        case .certificate(let text): ["certificate": .string(text)]
        case .chart(let chart): chart.json
        case .missedLookups(let chart): ["missedLookups": chart.json]
        }
    }

    init(json: JSONValue) {
        if let blob = json["manifest"] {
            self = .manifest(BlobReference(json: blob))
        } else if let reference = json["systemImage"]?.stringValue {
            self = .systemImageDigest(reference: reference, source: ProviderCredentials(json: json["source"]))
        } else if let reference = json["kubernetesImage"]?.stringValue {
            self = .kubernetesImageDigest(reference: reference)
        } else if let reference = json["agentImage"]?.stringValue {
            self = .agentImageDigest(reference: reference)
        } else if let names = json["containerImages"]?.stringList {
            self = .containerImageDigests(names)
        } else if let text = json["certificate"]?.stringValue {
            self = .certificate(text)
        } else if let chart = json["missedLookups"] {
            self = .missedLookups(ChartRequest(json: chart))
        } else {
            self = .chart(ChartRequest(json: json))
        }
    }
}

extension ChartRequest {
    fileprivate var json: JSONValue {
        [
            "chart": archive.json, "release": .string(releaseName), "namespace": .string(namespace),
            "kubernetes": .string(kubernetesVersion), "apiVersions": JSONValue(apiVersions), "values": values,
            "run": .string(run), "revision": JSONValue(revision), "lookups": .object(lookups),
            "omitsSalts": .bool(omitsSalts),
        ]
    }

    fileprivate init(json: JSONValue) {
        self.init(
            archive: BlobReference(json: json["chart"] ?? [:]), releaseName: json.text("release"),
            namespace: json.text("namespace"), kubernetesVersion: json.text("kubernetes"),
            apiVersions: json["apiVersions"]?.stringList ?? [], values: json["values"] ?? [:], run: json.text("run"))
        revision = json["revision"]?.intValue ?? 1
        lookups = json["lookups"]?.objectValue ?? [:]
        omitsSalts = json["omitsSalts"] == true
    }
}

extension ProfileProblem {
    var json: JSONValue {
        var json: JSONValue = [
            "reason": .string(reason.rawValue), "profile": .string(profile), "field": .string(field),
            "message": .string(message),
        ]
        json["layer"] = layer.map { .string($0) }
        json["path"] = path.map { .string($0) }
        json["value"] = value
        return json
    }

    init(json: JSONValue) {
        self.init(
            Reason(rawValue: json.text("reason")) ?? .invalidValue, profile: json.text("profile"),
            layer: json["layer"]?.stringValue, path: json["path"]?.stringValue, value: json["value"],
            field: json.text("field"), json.text("message"))
    }
}

extension JSONValue {
    fileprivate func text(_ key: String) -> String { self[key]?.stringValue ?? "" }
    fileprivate func list(_ key: String) -> [JSONValue] { self[key]?.arrayValue ?? [] }
}
