public import CorbelAPI
import YAML

/// Reads the output of `helm template`.
enum HelmOutput {
    private static let marker = Array("# Source: ".utf8)

    /// - Throws: `invalid`, with the name of the template, if its output is not a stream of Kubernetes objects.
    static func objects(in output: [UInt8]) throws -> [Unstructured] {
        let sections = sections(of: output)
        // Helm prints `crds/` first.
        let lastOfCRDs = sections.lastIndex { isInCRDs($0.source) } ?? -1
        var (objects, footprint) = ([Unstructured](), 0)
        for (index, section) in sections.enumerated() {
            for var object in try self.objects(in: section.text, from: section.source) {
                // Helm never deletes these, because the custom resources would go with them.
                if index <= lastOfCRDs { object.annotations["helm.sh/resource-policy"] = "keep" }
                // The limits of YAML apply to each template, and aliases multiply what a template has.
                footprint += object.json.footprint
                guard footprint <= 2 * Helm.sizeLimit else {
                    throw StatusError(
                        .invalid, "the chart's objects take more than \(Helm.sizeLimit >> 19) MiB of memory")
                }
                objects.append(object)
            }
        }
        return objects
    }

    /// Splits the output at the comments with which Helm names each file.
    private static func sections(of output: [UInt8]) -> [(source: String, text: ArraySlice<UInt8>)] {
        var starts: [(source: String, offset: Int)] = []
        var previous: ArraySlice<UInt8> = []
        for line in output.split(separator: UInt8(ascii: "\n")) {
            defer { previous = line }
            guard previous.elementsEqual("---".utf8), line.starts(with: marker) else { continue }
            let source = String(repairing: line.dropFirst(marker.count))
            // A file that was itself rendered from another chart has such comments too.
            let chart = (starts.first?.source ?? source).prefix { $0 != "/" }
            if source.hasPrefix("\(chart)/") { starts.append((source, previous.startIndex)) }
        }
        let ends = starts.dropFirst().map(\.offset) + [output.count]
        return zip(starts, ends).map { start, end in (start.source, output[start.offset..<end]) }
    }

    /// Whether a path such as `chart/charts/subchart/crds/a.yaml` is in the `crds/` of its chart.
    private static func isInCRDs(_ source: String) -> Bool {
        var path = source.split(separator: "/").dropFirst()
        while path.first == "charts" { path = path.dropFirst(2) }
        return path.first == "crds"
    }

    private static func objects(in text: ArraySlice<UInt8>, from source: String) throws -> [Unstructured] {
        let limits = YAMLLimits(bytes: Helm.sizeLimit, values: 2_000_000, depth: 200)
        let documents: [YAMLDocument]
        do {
            documents = try YAMLDocument.stream(parsing: String(repairing: text), limits: limits)
        } catch {
            throw StatusError(.invalid, "\(source) renders invalid YAML: \(error.message)")
        }
        let objects = documents.flatMap(\.value.listedObjects).filter { $0 != [:] }.map { Unstructured(json: $0) }
            .filter { !$0.isHelmTest }
        guard objects.allSatisfy({ !$0.apiVersion.isEmpty && !$0.kind.isEmpty }) else {
            throw StatusError(.invalid, "\(source) renders a document without apiVersion or kind")
        }
        return objects
    }
}

extension Unstructured {
    /// Whether the object is only for `helm test`. Helm's `--skip-tests` also drops hooks that have further events.
    public var isHelmTest: Bool {
        annotation("helm.sh/hook")?.lowercased().split(separator: ",").allSatisfy { $0.contains("test") } == true
    }
}
