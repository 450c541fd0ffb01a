import CorbelAPI
import Revisions

/// Moves the secret values of a layer's objects into the entries of its Secret, and leaves placeholders.
struct LayerSecrets {
    /// The maximum size of the entries in bytes. A Secret has room for 1 MiB, and for those of two revisions.
    private static let sizeLimit = 500_000

    private let layer: LayerSource
    private let fingerprints: Fingerprints
    private let cluster: EdgeCluster
    private let renewalsDueBy: Timestamp?
    /// The layer as the cluster runs it.
    private let predecessor: RevisionLayer?
    /// The generated strings that may depend on values, and cannot follow them.
    private var keptPlaces: [String] = []
    /// The entries that the cluster uses now.
    private let runningKeys: [String]
    private var stored: [String: String] = [:]
    /// The places in the current source that cannot have a secret value.
    private var refusedPlaces: [String] = []
    /// The entries that the objects have placeholders for.
    private(set) var entries: [String: String] = [:]
    private(set) var words = SecretWords()
    private(set) var problems = ProblemList()
    private(set) var warnings: [Finding] = []

    init(of layer: LayerSource, input: ResolutionInput) {
        self.layer = layer
        fingerprints = Fingerprints(of: input.cluster, hubKey: input.fingerprintKey) { name in
            input.secrets.first { $0.name == name }
        }
        cluster = input.cluster
        renewalsDueBy = input.renewalsDueBy
        // A layer that is renamed keeps what its charts have generated. A further use of its pack does not.
        let names = input.layerNames
        let running = input.running?.layers.filter { $0.pack != nil && $0.pack == layer.layer.pack?.name } ?? []
        predecessor = running.first { $0.name == layer.layer.name } ?? running.first { !names.contains($0.name) }
        let former = predecessor?.name
        runningKeys = predecessor?.secretKeys ?? []
        for name in [former, layer.layer.name].compactMap(\.self) {
            let secret = input.secrets.first { $0.name == ObjectName.layerSecret(name, of: input.cluster.name) }
            let keys = ["data", "stringData"].flatMap { secret?.json[$0]?.objectValue?.keys ?? [] }
            for key in keys { stored[key] = secret?.text(key) }
        }
    }

    func key(for text: String) -> String { fingerprints.key(for: text) }

    /// Replaces all secret values of the objects. That is incomplete if it adds a problem.
    ///
    /// - Returns: `false` if it has to be repeated with the results of new requests.
    @discardableResult
    mutating func conceal(_ source: inout ObjectSource, charts: inout ChartRendering) -> Bool {
        let requestCount = charts.requests.count
        if let request = source.request {
            source.stabilize { key(for: "\(request.archive.digest) \(request.values.encodedText)") }
        }
        guard let sensitive = concealablePaths(in: source) else { return true }
        let checksums = noteExposure(of: sensitive, in: source)
        concealGenerated(in: &source, charts: &charts)
        for index in source.objects.indices {
            for path in Self.dataPaths(of: source.objects[index]) {
                if let text = source.objects[index].json[at: path]?.stringValue, !text.hasPlaceholder {
                    words.insert(text)
                }
                conceal(at: path, of: index, in: &source)
            }
            // A plain checksum would let viewers test guesses. One with a key restarts the pods just as well.
            for path in checksums[index] {
                guard let text = source.objects[index].json[at: path]?.stringValue, !text.hasPlaceholder else {
                    continue
                }
                source.objects[index].json[at: path] = .string(fingerprints.digest(of: text))
            }
            for path in sensitive[index] { conceal(at: path, of: index, in: &source) }
        }
        reportRefusedPlaces(in: source)
        let size = entries.values.reduce(0) { $0 + $1.utf8.count }
        if size > Self.sizeLimit {
            let message = "the layer has \(size) bytes of secret values, but only \(Self.sizeLimit) are allowed"
            problems.append(layer.problem(.revisionTooLarge, field: source.field, message))
        }
        return charts.requests.count == requestCount
    }

    /// Returns the paths that depend on sensitive variables; `nil`, with a problem, unless placeholders can hide all.
    private mutating func concealablePaths(in source: ObjectSource) -> [[ValuePath]]? {
        guard let sensitive = source.sensitivePaths else {
            let message =
                "with other values for its sensitive variables, this fails or has other objects, so the hub cannot "
                + "tell which parts are secret; write what the chart checks outside of the variable, as in "
                + "`sk_{{ .corbel.var.key }}`, or put the value into a Secret in a manifest and pass the Secret's name"
            problems.append(layer.problem(.sensitiveValue, path: source.title, field: source.field, message))
            return nil
        }
        for (index, object) in source.objects.enumerated() {
            for path in sensitive[index] {
                let value = object.json[at: path] ?? .null
                let isText = value.isNull || value.stringValue != nil
                if isText, !Self.identifyingPaths.contains(path.dotted),
                    !Self.publicKinds.contains(where: object.hasKind)
                {
                    continue
                }
                refuse(path, in: source.altered?[index].kind == object.kind ? object.kind : "an object")
            }
        }
        if refusedPlaces.isEmpty { return sensitive }
        reportRefusedPlaces(in: source)
        return nil
    }

    /// Marks the layer, with a warning, if viewers could read a sensitive value at the site. Returns the paths of each
    /// object's checksums, which do not count.
    private mutating func noteExposure(of sensitive: [[ValuePath]], in source: ObjectSource) -> [[ValuePath]] {
        var checksums: [[ValuePath]] = sensitive.map { _ in [] }
        var places: [String] = []
        for (index, object) in source.objects.enumerated() where !object.hasKind(Secret.groupKind) {
            // Charts generate the CA bundles of their webhooks, which are public.
            for path in sensitive[index] where path.components.last != .field("caBundle") {
                guard let text = object.json[at: path]?.stringValue, !text.isEmpty else { continue }
                if Self.isChecksum(text, at: path) {
                    checksums[index].append(path)
                } else {
                    places.append("\(object.kind) \(object.name), \(path)")
                }
            }
        }
        guard let first = places.first else { return checksums }
        entries[RevisionLayer.exposureKey] = "true"
        let more = places.count > 1 ? " (and \(places.count - 1) more)" : ""
        let message =
            "\(first)\(more) may contain a sensitive variable, so viewers lose their access to the workloads of the "
            + "cluster; to avoid that, put the value into a Secret, and refer to that Secret"
        warnings.append(layer.warning(.sensitiveValueOutsideSecret, message))
        return checksums
    }

    /// Whether the text is an annotation such as `checksum/secret`, with which a chart restarts its pods.
    private static func isChecksum(_ text: String, at path: ValuePath) -> Bool {
        guard case .field(let name)? = path.components.last, name.lowercased().contains("checksum") else {
            return false
        }
        return path.components.dropLast().suffix(3) == [.field("template"), .field("metadata"), .field("annotations")]
            && text.utf8.count == 64 && text.allSatisfy(\.isHexDigit)
    }

    private mutating func refuse(_ path: ValuePath, in kind: String) {
        let place = "\(kind), \(path)"
        if !refusedPlaces.contains(place) { refusedPlaces.append(place) }
    }

    private mutating func conceal(at path: ValuePath, of index: Int, in source: inout ObjectSource) {
        guard let value = source.objects[index].json[at: path], !value.isNull, value != "" else { return }
        guard let text = value.stringValue else { return refuse(path, in: source.objects[index].kind) }
        let keys = SecretPlaceholder.variables(in: value)
        if keys.contains(where: { entries[$0] != nil && SecretPlaceholder.text(for: $0) == text }) { return }
        source.objects[index].json[at: path] = placeholder(key(for: text), for: text)
    }

    /// Reports one problem for all places, because one value, such as a chart's name, often reaches every object.
    private mutating func reportRefusedPlaces(in source: ObjectSource) {
        guard let first = refusedPlaces.first else { return }
        let more = refusedPlaces.count > 1 ? " (and \(refusedPlaces.count - 1) more)" : ""
        let message =
            "\(first)\(more): a secret value must be a string, and cannot be a part of a name, a namespace or a key, "
            + "or be in a Namespace or a Node; quote it, or use a value that is not sensitive"
        problems.append(layer.problem(.sensitiveValue, path: source.title, field: source.field, message))
        refusedPlaces = []
    }

    private mutating func placeholder(_ key: String, for text: String) -> JSONValue {
        entries[key] = stored[key] ?? text
        return .string(SecretPlaceholder.text(for: key))
    }

    private static let identifyingPaths = ["apiVersion", "kind", "metadata.name", "metadata.namespace"]
    /// The kinds that viewers read at every site.
    private static let publicKinds = [Namespace.groupKind, Node.groupKind]

    private static func dataPaths(of object: Unstructured) -> [ValuePath] {
        guard object.hasKind(Secret.groupKind) else { return [] }
        return ["data", "stringData"].flatMap { field -> [ValuePath] in
            let path = ValuePath().field(field)
            return object.json[field]?.objectValue?.keys.map { path.field($0) } ?? [path]
        }
    }
}

// The values that charts generate.
extension LayerSecrets {
    private mutating func concealGenerated(in source: inout ObjectSource, charts: inout ChartRendering) {
        guard var request = source.request, var places = generatedPlaces(in: source), !places.isEmpty else { return }
        let requestCount = charts.requests.count
        noteInputsOfHashes(in: &places, of: source, charts: &charts)
        let regeneration = noteRegeneration()
        for index in places.indices { places[index].inputs += regeneration }
        let generated = GeneratedValues(places: places, stored: stored) { place, value in
            isCurrent(value, at: place, charts: &charts)
        }
        guard charts.requests.count == requestCount else { return }
        // The runs so far are shared by all clusters, so their values are never used.
        var own: [Unstructured] = []
        if generated.originals.contains(where: { stored[$0.key] == nil }) {
            request.run = "cluster \(cluster.namespace)/\(cluster.name) \(cluster.uid)" + (renewalsDueBy?.rfc3339 ?? "")
            request.run += regeneration.joined()
            let run = charts.run(request, of: source)
            guard let objects = charts.objects(of: run, for: source, in: layer) else { return }
            own = objects
        }
        var values: [(key: String, string: String)] = []
        for (place, key) in generated.originals {
            guard let value = stored[key] ?? own.dropFirst(place.object).first?.json[at: place.path]?.stringValue else {
                return reportUnstable(place.name, in: source)
            }
            entries[key] = value
            let used = update(value, withKey: key, at: place, in: source)
            values.append(used)
            source.objects[place.object].json[at: place.path] = placeholder(used.0, for: used.1)
            scheduleRenewal(of: value, at: place, key: key, charts: &charts)
        }
        for (place, string, recipe) in generated.composed(of: values) {
            if source.objects[place.object].hasKind(Secret.groupKind) { words.insert(recipe) }
            source.objects[place.object].json[at: place.path] = placeholder(key(for: recipe), for: string)
        }
    }

    /// Returns a generated string with as much of the current values as it can take, and notes what is kept.
    private mutating func update(
        _ value: String, withKey key: String, at place: GeneratedValues.Place, in source: ObjectSource
    ) -> (key: String, string: String) {
        let isSecret = source.objects[place.object].hasKind(Secret.groupKind)
        if isSecret, place.isPartlyGenerated || place.isDerived { words.insert(place.commonWords) }
        if place.isDerived || place.isPEM { return (key, value) }
        let original = place.isEncoded ? value.base64Decoded ?? "" : value
        let isInUse = runningKeys.contains(key) && !Self.isChecksum(value, at: place.path)
        let line = GeneratedLine(place.texts)
        if isSecret, let line { words.insert(line.fixedFields.joined(separator: " ")) }
        if let line, let text = line.keepingRandomFields(of: original) {
            if isInUse, line.randomFields.contains(where: GeneratedLine.mayHaveInputs) {
                keptPlaces.append("the fields with a random part in \(place.name)")
            }
            if text == original { return (key, value) }
            return (self.key(for: "\(key) \(text)"), place.isEncoded ? text.base64Encoded : text)
        }
        // A line that has followed its values must not return to its first ones.
        for running in runningKeys {
            guard let string = stored[running],
                running == self.key(for: "\(key) \(place.isEncoded ? string.base64Decoded ?? "" : string)")
            else { continue }
            keptPlaces.append(place.name)
            return (running, string)
        }
        guard place.isPartlyGenerated else {
            let isResized = place.texts[0].count == place.texts[1].count && place.texts[0].count != original.count
            if isInUse, isResized || GeneratedLine.mayHaveInputs(place.texts) { keptPlaces.append(place.name) }
            return (key, value)
        }
        let file = place.updating(value)
        let kept = file == nil ? "its first content" : "the first content of each line with a random part"
        let message =
            "the chart generates \(place.name) anew in each run, so the cluster keeps \(kept), even if values "
            + "change that it is made of; to avoid that, set what the chart generates in the values"
        warnings.append(layer.warning(.generatedValue, message))
        return file.map { (self.key(for: "\(key) \($0.outline)"), $0.string) } ?? (key, value)
    }

    /// Warns about the generated strings that stay as they are, if the layer's pack or values may have changed.
    mutating func reportKeptValues(of rendered: RevisionLayer, hasSensitiveValues: Bool) {
        let isChanged = predecessor?.values != rendered.values || predecessor?.packVersion != rendered.packVersion
        for place in keptPlaces where isChanged || hasSensitiveValues {
            let message =
                "the cluster keeps \(place) as it is, even if values change that it is made of; to replace "
                + "it, set it in the values, or change pack.generation, which also replaces the layer's passwords"
            warnings.append(layer.warning(.generatedValue, message))
        }
    }

    /// Marks the strings that are the same in two runs without salts, so that a hash follows its password.
    private func noteInputsOfHashes(
        in places: inout [GeneratedValues.Place], of source: ObjectSource, charts: inout ChartRendering
    ) {
        guard var request = source.request, places.contains(where: \.hasHash) else { return }
        request.omitsSalts = true
        let runs = ["first", "second"].map { name in
            request.run = name
            return charts.run(request, of: source)?.objects ?? []
        }
        for (index, place) in places.enumerated() where place.hasHash {
            let strings = runs.map { $0.dropFirst(place.object).first?.json[at: place.path]?.stringValue }
            guard let string = strings[0], string == strings[1] else { continue }
            (places[index].isDerived, places[index].inputs) = (true, [key(for: string)])
        }
    }

    /// Returns the key that stands for `pack.generation`, if that is set, and warns if the cluster runs with another.
    private mutating func noteRegeneration() -> [String] {
        let prefix = "generation-"
        let generation = PackSettings(values: layer.values).generation
        let keys = generation.map { [prefix + key(for: $0)] } ?? []
        for key in keys { entries[key] = generation }
        if runningKeys.contains(where: { $0.hasPrefix("generated-") }),
            runningKeys.filter({ $0.hasPrefix(prefix) }) != keys
        {
            let message =
                "pack.generation has changed, so all passwords, keys and certificates that the layer's charts generate "
                + "are replaced; a program that has stored a password, or has encrypted data with a key, may fail"
            warnings.append(layer.warning(.generatedValue, message))
        }
        return keys
    }

    /// Returns `false` for a stored certificate that is due, or that has other names than the chart now gives it.
    private func isCurrent(_ value: String, at place: GeneratedValues.Place, charts: inout ChartRendering) -> Bool {
        let certificates = ([value] + place.texts).map { Self.certificate($0, charts: &charts) }
        guard let kept = certificates[0] else { return true }
        if let renewalsDueBy, kept.renewal <= renewalsDueBy { return false }
        // Names that differ between two runs are random.
        let (first, second) = (certificates[1]?.names, certificates[2]?.names)
        return first == nil || first != second || first == kept.names
    }

    /// Records when a certificate is due, so that the hub resolves the cluster again then.
    private mutating func scheduleRenewal(
        of value: String, at place: GeneratedValues.Place, key: String, charts: inout ChartRendering
    ) {
        guard let certificate = Self.certificate(value, charts: &charts) else { return }
        entries[key + ResolutionInput.renewalSuffix] = certificate.renewal.rfc3339
        guard !runningKeys.contains(key), place.generationKeys.contains(where: runningKeys.contains) else { return }
        let message = "the certificate in \(place.name) is issued again: it expires soon, or the chart has changed it"
        warnings.append(layer.warning(.generatedValue, message))
    }

    /// Describes a certificate in PEM, or that in base64; `nil` for other texts, and until the result is there.
    private static func certificate(
        _ value: String, charts: inout ChartRendering
    ) -> (renewal: Timestamp, names: String)? {
        let text = value.hasPrefix("-") ? value : value.base64Decoded ?? ""
        guard text.hasPrefix("-----BEGIN CERTIFICATE"), case .text(let answer)? = charts.result(of: .certificate(text))
        else { return nil }
        let lines = answer.split(separator: "\n", maxSplits: 1).map(String.init)
        return lines.first.flatMap(Timestamp.init(rfc3339:)).map { ($0, lines.last ?? "") }
    }

    /// Returns the strings that differ between the two runs; `nil` if something else differs.
    private mutating func generatedPlaces(in source: ObjectSource) -> [GeneratedValues.Place]? {
        guard let repeated = source.repeated, repeated.map(\.key) == source.objects.map(\.key) else {
            reportUnstable("the list of objects", in: source)
            return nil
        }
        var places: [GeneratedValues.Place] = []
        for (index, object) in source.objects.enumerated() {
            var key = object.key
            if key.namespace.isEmpty { key.namespace = source.request?.namespace ?? "" }
            for path in object.json.paths(differingFrom: repeated[index].json) {
                let hook = object.hookEvents.isEmpty ? "" : " (hook)"
                let stable = Self.stableForm(of: path, in: object.json, and: source.altered?[index].json ?? object.json)
                let name = "\(key)\(hook): \(stable)"
                let strings = [object, repeated[index]].compactMap { $0.json[at: path]?.stringValue }
                guard strings.count == 2 else {
                    reportUnstable(name, in: source)
                    return nil
                }
                let isData = object.hasKind(Secret.groupKind) && path.components.first == .field("data")
                places.append(.init(object: index, path: path, name: name, strings: strings, isSecretData: isData))
            }
        }
        return places
    }

    /// Returns the path with the names of list elements in place of their indices, which change more often.
    ///
    /// - Parameter altered: The tree with other sensitive values. A name that differs there is secret.
    private static func stableForm(of path: ValuePath, in tree: JSONValue, and altered: JSONValue) -> ValuePath {
        let components = path.components.indices.map { index -> ValuePath.Component in
            let field = ValuePath(Array(path.components[...index])).field("name")
            guard case .index = path.components[index], let name = tree[at: field]?.stringValue,
                altered[at: field] == .string(name)
            else { return path.components[index] }
            return .field(name)
        }
        return ValuePath(components)
    }

    private mutating func reportUnstable(_ place: String, in source: ObjectSource) {
        let message =
            "\(place) differs in each run, and only generated strings can be kept: set what the chart generates in "
            + "the values"
        problems.append(layer.problem(.chartFailed, path: source.title, message))
    }
}
