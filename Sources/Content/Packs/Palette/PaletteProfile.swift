public import CorbelAPI

/// The conversion of a cluster profile that Palette has exported. Values and manifests stay as they are written,
/// except that masked values become variables.
///
/// Source: `V1ClusterProfileImportEntity` of Palette's API.
public struct PaletteProfile: Sendable {
    private static let types: [String: ClusterProfile.ProfileType] = [
        "cluster": .full, "infra": .infra, "add-on": .addOn,
    ]

    /// The profile, without a namespace.
    public private(set) var profile = ClusterProfile(name: "")
    /// What was changed or left out; one sentence each.
    public private(set) var warnings: [String] = []
    /// What has to exist before a cluster can use the profile, since an export only names packs and registries.
    public private(set) var prerequisites: [String] = []
    /// The macros of Palette's project or tenant that the layers use. In Corbel, they refer to variables.
    private var macros: Set<String> = []

    /// - Throws: `invalid` if `export` is not an exported profile of a type that Corbel has.
    public init(export: JSONValue) throws(StatusError) {
        let template = export["spec", "template"] ?? [:]
        guard let name = export["metadata"]?.text("name"), let packs = template["packs"]?.arrayValue else {
            throw StatusError(.invalid, "not an exported profile: metadata.name or spec.template.packs is missing")
        }
        let type = template.text("type") ?? ""
        guard let profileType = Self.types[type] else {
            throw StatusError(.invalid, "spec.template.type: \"\(type)\" is not cluster, infra or add-on")
        }
        let (label, version) = (renamed("profile", name, besides: []), version(export["spec"]?.text("version")))
        profile.name = Pack.objectName(label, version)
        profile.sharedName = label
        profile.version = version
        profile.type = profileType
        profile.summary = export["metadata"]?.text("description")
        if let cloud = template.text("cloudType"), !["all", "edge", "edge-native"].contains(cloud) {
            warnings.append("the profile is for \(cloud): replace its infrastructure packs with those for the edge")
        }
        addLabels(export["metadata", "labels"]?.stringMap ?? [:])
        for variable in export["spec", "variables"]?.arrayValue ?? [] { addVariable(variable) }
        for pack in packs { addLayer(pack) }
        for macro in macros.subtracting(profile.variables.map(\.name)).sorted() {
            addVariable(["name": .string(macro), "required": true])
            warnings.append("the export lacks the value of the macro \(macro), which is now a required variable")
        }
    }

    private mutating func renamed(_ kind: String, _ name: String, besides taken: [String]) -> String {
        let base = name.dnsLabel.isEmpty ? kind : name.dnsLabel
        let candidates = [base] + taken.indices.map { "\(base.prefix(58))-\($0 + 2)" }
        let label = candidates.first { !taken.contains($0) } ?? base
        if label != name { warnings.append("the \(kind) \"\(name)\" is now named \(label)") }
        return label
    }

    private mutating func version(_ text: String?) -> String {
        guard let text else { return "1.0.0" }
        let version = SemanticVersion(text, allowingV: true)?.description ?? "1.0.0"
        if version != text { warnings.append("the version \"\(text)\" is now \(version), a semantic version") }
        return version
    }

    private mutating func addLabels(_ tags: [String: String]) {
        let valid = /([A-Za-z0-9]([-\w.]{0,61}[A-Za-z0-9])?)?/.asciiOnlyWordCharacters()
        for (key, text) in tags.sorted(by: { $0.key < $1.key }) {
            // Palette's value for a tag that has none.
            let value = text == "spectro__tag" ? "" : text
            if !key.isEmpty, key.wholeMatch(of: valid) != nil, value.wholeMatch(of: valid) != nil {
                profile.labels[key] = value
            } else {
                warnings.append("the tag \"\(key)\" is not a valid label, and is left out")
            }
        }
    }

    // MARK: - Layers

    private mutating func addLayer(_ pack: JSONValue) {
        // Palette names each further use of a pack ALIAS--PACK.
        let parts = (pack.text("name") ?? "").split(separator: "--", maxSplits: 1).map(String.init)
        let name = parts.last ?? ""
        guard let type = LayerType(rawValue: pack.text("layer") ?? "addon") else {
            warnings.append("the pack \(name) is left out: there is no layer of type \(pack.text("layer") ?? "")")
            return
        }
        let registry = pack["registry", "metadata"] ?? [:]
        let origins = [pack.text("type"), registry.text("kind"), registry.text("providerType")]
        guard !origins.contains("zarf") else {
            warnings.append("the Zarf package \(name) is left out: push its chart with `corbel pack push`")
            return
        }
        var layer = ProfileLayer()
        layer.name = renamed("layer", parts.first ?? "", besides: profile.layers.map(\.name))
        layer.type = type
        let isChart = origins.contains("helm")
        if let exported = pack.text("values") {
            let values = replacingMasks(in: exported, of: layer.name)
            layer.values = isChart ? Self.nesting(values, under: name) : values
        }
        if pack.text("type") != "manifest" {
            layer.pack = reference(to: pack, named: name, in: isChart ? registry.text("name") : nil, as: layer)
        }
        for manifest in pack["manifests"]?.arrayValue ?? [] {
            var text = ManifestText()
            text.name = renamed("manifest", manifest.text("name") ?? "", besides: layer.manifests.map(\.name))
            text.content = replacingMasks(in: manifest.text("content") ?? "", of: layer.name)
            layer.manifests.append(text)
        }
        collectMacros(of: layer)
        profile.layers.append(layer)
    }

    private mutating func reference(
        to pack: JSONValue, named name: String, in registry: String?, as layer: ProfileLayer
    ) -> PackReference {
        var reference = PackReference()
        reference.name = name.dnsLabel
        reference.version = pack.text("version") ?? pack.text("tag") ?? ""
        reference.registry = registry?.dnsLabel
        if let tag = pack.text("tag"), tag.hasSuffix(".x") {
            warnings.append("layer \(layer.name): follows no tag such as \(tag), but stays at \(reference.version)")
        }
        let title = "\(reference.name) \(reference.version)"
        if let name = reference.registry {
            prerequisites.append("a PackRegistry \(name) with the chart \(title); the export lacks its URL")
        } else if layer.type == .os || layer.type == .k8s {
            prerequisites.append("a Pack \(title) for the \(layer.type.title) layer, which you write yourself")
        } else {
            prerequisites.append("the pack \(title), from `corbel pack push`")
        }
        return reference
    }

    private mutating func collectMacros(of layer: ProfileLayer) {
        let text = ([layer.values] + layer.manifests.map(\.content)).joined(separator: "\n")
        macros.formUnion(text.matches(of: /\.spectro\.macro\.([\w-]+)/).map { String($0.output.1) })
    }

    /// Moves the values of a layer that is a plain chart below `charts.NAME`, as text, to keep their comments.
    private static func nesting(_ values: String, under chart: String) -> String {
        let lines = values.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        guard !lines.contains(where: { $0.hasPrefix("charts:") }) else { return values }
        var (own, nested, isOwn, hasValues) = ("", "", false, false)
        for line in lines.dropLast(lines.last?.isEmpty == true ? 1 : 0) where line != "---" {
            if let first = line.first, !first.isWhitespace, first != "#" {
                isOwn = line.hasPrefix("pack:")
                hasValues = hasValues || !isOwn
            }
            if isOwn { own += "\(line)\n" } else { nested += line.isEmpty ? "\n" : "    \(line)\n" }
        }
        return hasValues ? "\(own)charts:\n  \(chart):\n\(nested)" : values
    }

    // MARK: - Variables

    /// Returns the text with a new variable in place of each `********`, which would otherwise become the password.
    private mutating func replacingMasks(in text: String, of layer: String) -> String {
        guard text.contains("****") else { return text }
        let mask = /(([\w.-]+)["']?:[ \t]+["']?)\*{4,}(?=["']?[ \t]*(?:[,}#]|$))/
        var lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).map { String($0) }
        for (index, line) in lines.enumerated()
        where line.contains("****") && line.first(where: { !$0.isWhitespace }) != "#" {
            lines[index] = line.replacing(mask) { match in
                let name = addVariable(forMasked: String(match.output.2), of: layer)
                return "\(match.output.1){{ .corbel.var.\(name) }}"
            }
        }
        return lines.joined(separator: "\n")
    }

    /// Returns the name of the new variable.
    private mutating func addVariable(forMasked key: String, of layer: String) -> String {
        let base = (layer.first?.isLetter == true ? "" : "_") + "\(layer)-\(key)".dnsLabel.prefix(56)
        let taken = profile.variables.map(\.name)
        let name = ([base] + taken.indices.map { "\(base)-\($0 + 2)" }).first { !taken.contains($0) } ?? base
        addVariable(["name": .string(name), "required": true, "isSensitive": true])
        warnings.append("layer \(layer): Palette has masked \(key), which is now the sensitive variable \(name)")
        return name
    }

    private mutating func addVariable(_ json: JSONValue) {
        var variable = ProfileVariable()
        // These fields have the same names and values.
        for key in ["name", "displayName", "description", "format", "regex", "inputType"] {
            variable.json[key] = json.text(key).map { .string($0) }
        }
        for key in ["required", "immutable", "hidden"] where json[key] == true { variable.json[key] = true }
        let options = json["options"]?.arrayValue ?? []
        for option in options {
            var choice = ProfileVariable.Choice()
            choice.value = option.text("value") ?? ""
            choice.label = option.text("label")
            choice.summary = option.text("description")
            variable.choices.append(choice)
        }
        let value = json.text("defaultValue") ?? options.first { $0["default"] == true }?.text("value")
        if json["isSensitive"] == true || value?.wholeMatch(of: /\*{4,}/) != nil {
            variable.isSensitive = true
            prerequisites.append("the sensitive variable \(variable.name) in a Secret of each cluster's variablesFrom")
        } else {
            variable.declaredDefault = value.map { .string($0) }
        }
        profile.variables.append(variable)
    }
}
