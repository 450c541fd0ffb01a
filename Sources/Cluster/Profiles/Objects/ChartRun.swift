import CorbelAPI
import Revisions

/// One rendering of a chart, with all that its calls of `lookup` can find.
struct ChartRun {
    /// What stands for the secret values of the objects that are found, as in ``Expansion``.
    enum Secrets {
        case real, neutral, altered
    }

    /// `nil` if Helm has failed.
    var objects: [Unstructured]?
    var failure: String?
    var warnings: [String] = []
    /// The queries that have found nothing.
    var missed: [LookupQuery] = []
    /// Whether a query has found secret values of an earlier chart or manifest.
    var hasFoundSecrets = false
}

/// The arguments of Helm's function `lookup`.
struct LookupQuery: CustomStringConvertible {
    /// `APIVERSION|KIND|NAMESPACE|NAME`. Without a name, the query is for a list.
    let text: String
    private let parts: [String]

    init(_ text: String) {
        self.text = text
        parts = text.split(separator: "|", omittingEmptySubsequences: false).map(String.init) + ["", "", ""]
    }

    var description: String {
        let place = parts[2...3].filter { !$0.isEmpty }.joined(separator: "/")
        return String((parts[3].isEmpty ? "any \(parts[1])" : "\(parts[1]) \(place)").prefix(200))
    }

    /// Whether the query is for this very object.
    func names(_ object: Unstructured) -> Bool { !parts[3].isEmpty && matches(object) }

    /// An object without a namespace matches any.
    func matches(_ object: Unstructured) -> Bool {
        object.kind == parts[1] && object.groupKind.group == GroupVersion.group(ofAPIVersion: parts[0])
            && (parts[3].isEmpty || object.name == parts[3])
            && (parts[2].isEmpty || object.namespace.isEmpty || object.namespace == parts[2])
    }

    /// Returns what an API server with these objects would answer; `nil` if it has none that matches.
    func answer(from objects: [Unstructured]) -> JSONValue? {
        let found = objects.filter(matches).map(\.json)
        return found.isEmpty ? nil : parts[3].isEmpty ? ["items": .array(found)] : found[0]
    }
}

extension ChartRendering {
    /// How often a chart is rendered again because an answer has led to further queries.
    private static let lookupRounds = 4

    /// Returns a rendering of a source's chart; `nil` until the results of its requests are there.
    ///
    /// `lookup` finds the objects of earlier charts and manifests. In an upgrade, it also finds the chart's own, as an
    /// installation in the same run has them. A password that the chart keeps in this way is then still recognized as
    /// generated, and replaced by the one that the cluster has.
    mutating func run(
        _ given: ChartRequest, of source: ObjectSource, showing secrets: ChartRun.Secrets = .real
    ) -> ChartRun? {
        var (request, run) = (given, ChartRun())
        var own: [Unstructured] = []
        for round in 0...Self.lookupRounds {
            let result = result(of: .chart(request))
            if source.visibleSources != nil {
                guard let missed = self.result(of: .missedLookups(request)) else { return nil }
                if case .text(let list) = missed {
                    run.missed = list.split(separator: "\n").map { LookupQuery(String($0)) }
                }
            }
            switch result {
            case .objects(let objects, let warnings)?:
                (run.objects, run.warnings, run.failure) = (ObjectSource.flattened(objects), warnings, nil)
            case .failure(let message)?, .text(let message)?: (run.objects, run.failure) = (nil, message)
            case nil: return nil
            }
            if run.missed.isEmpty || round == Self.lookupRounds { break }
            guard var visible = earlierObjects(for: &run, before: source, secrets) else { return nil }
            if given.revision > 1 {
                var installation = given
                installation.revision = 1
                guard let installed = self.run(installation, of: source, showing: secrets) else { return nil }
                let found = (installed.objects ?? []).filter { object in run.missed.contains { $0.names(object) } }
                own += found
                visible += found.map { Self.stored($0, of: given) }
            }
            let answers = run.missed.map { ($0.text, $0.answer(from: visible)) }
            guard answers.contains(where: { $0.1 != nil }) else { break }
            for case (let query, let answer?) in answers { request.lookups[query] = answer }
        }
        // A chart may leave out an object that exists. It has to stay, or may not even have been created yet.
        let rendered = Set((run.objects ?? []).map(\.key))
        run.objects? += own.filter { !rendered.contains($0.key) }
        return run
    }

    /// Returns the objects of earlier sources that the missed queries match, with the cluster's own generated values.
    private mutating func earlierObjects(
        for run: inout ChartRun, before source: ObjectSource, _ secrets: ChartRun.Secrets
    ) -> [Unstructured]? {
        var visible: [Unstructured] = []
        let queries = run.missed
        let isWanted = { (object: Unstructured) in queries.contains { $0.matches(object) } }
        for (earlier, layer) in sources.prefix(source.visibleSources ?? 0)
        where earlier.objects.contains(where: isWanted) {
            var (concealed, layerSecrets) = (earlier, LayerSecrets(of: layer, input: input))
            guard layerSecrets.conceal(&concealed, charts: &self) else { return nil }
            // Its secret values are not marked, and the resolution fails anyway.
            guard layerSecrets.problems.isEmpty else { continue }
            for var object in concealed.objects where isWanted(object) && object.hookEvents.isEmpty {
                if object.namespace.isEmpty, !clusterScoped.contains(object.groupKind) {
                    object.namespace =
                        earlier.request?.namespace ?? PackSettings(values: layer.values).namespace ?? "default"
                }
                guard isWanted(object) else { continue }
                if !SecretPlaceholder.variables(in: object.json).isEmpty { run.hasFoundSecrets = true }
                visible.append(Self.filled(object, with: layerSecrets.entries, secrets))
            }
        }
        return visible
    }

    private static func filled(
        _ object: Unstructured, with entries: [String: String], _ secrets: ChartRun.Secrets
    )
        -> Unstructured
    {
        func shown(_ text: String) -> String {
            secrets == .real ? text : secrets == .neutral ? MacroExpander.neutralText : MacroExpander.altering(text)
        }
        var json = SecretPlaceholder.filling(object.json, with: entries.mapValues(shown))
        if object.hasKind(Secret.groupKind), secrets != .real {
            for (key, value) in SecretPlaceholder.filling(object.json["data"] ?? [:], with: entries).stringMap ?? [:] {
                json["data", key] = .string(shown(value.base64Decoded ?? value).base64Encoded)
            }
        }
        return stored(Unstructured(json: json), of: nil)
    }

    /// Returns an object as an API server stores it.
    ///
    /// - Parameter release: The release that is to be marked as its owner, which some charts check.
    private static func stored(_ given: Unstructured, of release: ChartRequest?) -> Unstructured {
        var object = given
        if object.hasKind(Secret.groupKind) {
            for (key, text) in object.json["stringData"]?.stringMap ?? [:] {
                object.json["data", key] = .string(text.base64Encoded)
            }
            object.json["stringData"] = nil
        }
        if let release {
            object.annotations["meta.helm.sh/release-name"] = release.releaseName
            object.annotations["meta.helm.sh/release-namespace"] = release.namespace
        }
        return object
    }
}
