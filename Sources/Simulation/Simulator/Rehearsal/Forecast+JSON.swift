public import CorbelAPI
import Revisions

extension Forecast {
    /// `{cluster, fromRevision, toRevision, safe, ending, message?, goesOn?, durations, steps: [{step, atLeastSeconds,
    /// atMostSeconds, observations, hosts?}], fetch?: {imageBytes, hosts, totalBytes}, totalSeconds, apiAwaySeconds?,
    /// hosts: [{name, impact, phases: [{phase, lastsSeconds}], beginsSeconds, endsSeconds, downSeconds}],
    /// workloads: [{kind, namespace, name, pods, stayReady, mustStay?, shortSeconds, removed?, down?}],
    /// notRehearsed: [text], mishaps: [{mishap, host?, text, ending, message?, goesOn?, clusterAnswers,
    /// workloadsDown: [namespace/name], seconds}]}`.
    ///
    /// Each `…Seconds` field, of a host, a workload or the whole, is `{typical, atLeast, atMost}`, measured from the
    /// approval. Fields are added, never changed.
    public var json: JSONValue {
        var json: JSONValue = [
            "cluster": .string(cluster), "fromRevision": .string(fromRevision), "toRevision": .string(toRevision),
            "safe": .bool(isSafe), "ending": .string(ending.word), "durations": .string(durations.source),
            "steps": durations.json,
            "hosts": .array(hosts.map(\.json)), "workloads": .array(workloads.map(\.json)),
            "notRehearsed": JSONValue(notRehearsed), "mishaps": .array(trials.map(\.json)),
        ]
        json["message"] = ending.message.map { .string($0) }
        json["goesOn"] = ending.goesOn.map { .string($0) }
        json["totalSeconds"] = total?.json
        json["apiAwaySeconds"] = silence?.json
        if let imageBytes {
            json["fetch"] = [
                "imageBytes": .integer(imageBytes), "hosts": JSONValue(fetchingHosts),
                "totalBytes": .integer(imageBytes * Int64(fetchingHosts)),
            ]
        }
        return json
    }
}

extension Forecast.Host {
    fileprivate var json: JSONValue {
        let phases = phases.map { phase -> JSONValue in
            ["phase": .string(phase.phase.rawValue), "lastsSeconds": phase.lasts.json]
        }
        var json: JSONValue = ["name": .string(name), "impact": .string(impact), "phases": .array(phases)]
        json["beginsSeconds"] = begins?.json
        json["endsSeconds"] = ends?.json
        json["downSeconds"] = down?.json
        return json
    }
}

extension Forecast.Trial {
    fileprivate var json: JSONValue {
        var json: JSONValue = [
            "mishap": .string(mishap.reason), "text": .string(mishap.text), "ending": .string(run.ending.word),
            "clusterAnswers": .bool(run.clusterAnswers), "workloadsDown": JSONValue(workloadsDown),
            "seconds": JSONValue(run.length.components.seconds),
        ]
        json["host"] = mishap.host.map { .string($0) }
        json["message"] = run.ending.message.map { .string($0) }
        json["goesOn"] = run.ending.goesOn.map { .string($0) }
        return json
    }
}

extension RehearsedRun.Ending {
    /// One word in CamelCase that programs branch on.
    public var word: String {
        switch self {
        case .completes: "Completes"
        case .halts: "HaltsSafely"
        case .waits: "Waits"
        case .violatesAnInvariant: "ViolatesAnInvariant"
        }
    }

    public var message: String? {
        switch self {
        case .completes: nil
        case .halts(let why, _), .waits(let why, _), .violatesAnInvariant(let why): why
        }
    }

    public var goesOn: String? {
        switch self {
        case .halts(_, let goesOn), .waits(_, let goesOn): goesOn
        case .completes, .violatesAnInvariant: nil
        }
    }
}
