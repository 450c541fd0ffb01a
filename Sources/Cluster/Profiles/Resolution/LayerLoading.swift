import CorbelAPI
import Revisions
import YAML

/// Parses the texts of a cluster's layers and of their packs.
struct LayerLoading {
    private let packs: [Pack]
    private let results: [ResolutionRequest: ResolutionResult]
    private let parse: ProfileResolver.Parser
    private(set) var problems: [ProfileProblem] = []
    /// The requests for the manifests that are missing.
    private(set) var requests: [ResolutionRequest] = []

    init(_ input: ResolutionInput, parse: @escaping ProfileResolver.Parser) {
        packs = input.packs
        results = input.results
        self.parse = parse
    }

    /// Returns the layers of a profile, as far as they can be parsed.
    ///
    /// - Parameters:
    ///   - overrides: The cluster's own values for the profile.
    ///   - overridesField: The cluster's field that contains them.
    mutating func layers(
        of profile: ClusterProfile, as source: ProfileSource, overrides: [LayerOverride], in overridesField: String
    ) -> [LayerSource] {
        var layers = profile.layers.enumerated().map { load($1, at: $0, of: source) }
        for (index, own) in overrides.enumerated() {
            let origin = Origin(profile: source.title, layer: own.name, field: "\(overridesField)[\(index)]")
            guard let target = layers.firstIndex(where: { $0.layer.name == own.name }) else {
                let known = layers.map(\.layer.name).joined(separator: ", ")
                report(.invalidValue, origin, "the cluster has values for this layer, but the layers are \(known)")
                continue
            }
            let changes = values(own.values, of: layers[target].layer, in: "values of the cluster", origin)
            layers[target].values = layers[target].values.mergingLayerValues(changes)
        }
        return layers.map { withPriority($0) }
    }

    /// Returns the layers with the values of a pool; `nil` if it has none.
    mutating func pool(at index: Int, of cluster: EdgeCluster, over layers: [LayerSource]) -> PoolSource? {
        let pool = cluster.pools[index]
        guard !pool.overrides.isEmpty else { return nil }
        var source = PoolSource(pool: pool, field: "spec.pools[\(index)].layers", layers: layers)
        let place = "values of the pool \(pool.name)"
        for own in pool.overrides {
            let origin = Origin(profile: "", layer: own.name, field: source.field)
            guard let target = layers.firstIndex(where: { $0.layer.name == own.name && $0.layer.type <= .k8s }) else {
                let known = layers.filter { $0.layer.type <= .k8s }.map(\.layer.name).joined(separator: " and ")
                report(.invalidValue, origin, path: place, "a pool can have values only for the layers \(known)")
                continue
            }
            let changes = values(own.values, of: layers[target].layer, in: place, origin)
            problems += source.merge(changes, into: target)
        }
        return source
    }

    private mutating func load(_ layer: ProfileLayer, at index: Int, of source: ProfileSource) -> LayerSource {
        let field = "spec.layers[\(index)]"
        var origin = Origin(profile: source.title, layer: layer.name, field: "\(field).pack")
        let pack = layer.pack.flatMap { find($0, for: layer.type, origin) }
        let packTitle = pack.map { "pack \($0.packName) \($0.version)" } ?? ""
        var defaults = values(pack?.values ?? "", of: layer, in: "values of \(packTitle)", origin)
        var manifests = texts(
            pack?.manifests ?? [], in: "\(packTitle), manifest", field: { _ in "\(field).pack" }, origin)
        origin.field = "\(field).presets"
        for preset in pack.map({ presets(of: layer, in: $0, origin) }) ?? [] {
            for path in preset.remove { defaults[path: path.split(separator: ".").map(String.init)] = nil }
            defaults = defaults.mergingLayerValues(values(preset.add, of: layer, in: "preset \(preset.name)", origin))
        }
        origin.field = "\(field).values"
        let changes = values(layer.values, of: layer, in: "values", origin)
        manifests += texts(layer.manifests, in: "manifest", field: { "\(field).manifests[\($0)].content" }, origin)
        return LayerSource(
            profile: source, layer: layer, index: index, pack: pack, defaults: defaults,
            values: defaults.mergingLayerValues(changes), manifests: manifests)
    }

    private mutating func presets(of layer: ProfileLayer, in pack: Pack, _ origin: Origin) -> [PackPreset] {
        var selected: [PackPreset] = []
        for name in layer.presets {
            guard let preset = pack.presets.first(where: { $0.name == name }) else {
                let known = pack.presets.map(\.name).joined(separator: ", ")
                let message = "the pack has no such preset; it has \(known.isEmpty ? "none" : known)"
                report(.invalidPreset, origin, value: .string(name), message)
                continue
            }
            if let group = preset.group, !group.isEmpty, let other = selected.first(where: { $0.group == group }) {
                let message = "only one preset of the group \(group) can be selected, and \(other.name) is"
                report(.invalidPreset, origin, value: .string(name), message)
            }
            selected.append(preset)
        }
        return selected
    }

    /// Returns the layer with the priority in its values, unless it has one of its own.
    private mutating func withPriority(_ source: LayerSource) -> LayerSource {
        guard source.layer.type == .addon, source.layer.installPriority == 0,
            let value = source.values["pack", PackSettings.installPriority], !value.isNull
        else { return source }
        guard let priority = Int(value.interpolated), (-10_000...10_000).contains(priority) else {
            let message = "must be a whole number from -10000 to 10000, without macros"
            problems.append(source.problem(.invalidValue, path: "pack.\(PackSettings.installPriority)", message))
            return source
        }
        var source = source
        source.layer.installPriority = priority
        return source
    }

    private struct Origin {
        var profile: String
        var layer: String
        var field: String
    }

    private mutating func find(_ reference: PackReference, for type: LayerType, _ origin: Origin) -> Pack? {
        let named = packs.filter { $0.packName == reference.name }
        let candidates = named.filter { reference.registry == nil || $0.registry == reference.registry }
        guard let pack = candidates.first(where: { $0.version == reference.version }) else {
            let versions = Set(candidates.map(\.version)).sorted().joined(separator: ", ")
            let place = reference.registry.map { " in registry \($0)" } ?? ""
            let known =
                versions.isEmpty
                ? "there is no pack with that name\(place)" : "the pack has no such version\(place), only \(versions)"
            report(.packNotFound, origin, value: .string("\(reference.name) \(reference.version)"), known)
            return nil
        }
        // A chart in a registry does not say whether it provides a network or storage.
        let isImportedChart = pack.registry != nil && pack.layer == .addon
        if pack.layer != type, !(isImportedChart && [.cni, .csi].contains(type)) {
            let message = "the pack is for the \(pack.layer.title) layer, not for the \(type.title) layer"
            report(.packLayerMismatch, origin, value: .string(reference.name), message)
        }
        return pack
    }

    private mutating func values(
        _ text: String, of layer: ProfileLayer, in place: String, _ origin: Origin
    ) -> JSONValue {
        do throws(YAMLError) {
            return try PaletteValues.structured(try parse(text).singleObject(), of: layer.type)
        } catch {
            report(.invalidYAML, origin, path: "\(place), line \(error.line)", error.message)
            return [:]
        }
    }

    private mutating func texts(
        _ texts: [ManifestText], in place: String, field: (Int) -> String, _ origin: Origin
    ) -> [ManifestSource] {
        texts.enumerated().map { index, text in
            var origin = origin
            origin.field = field(index)
            let yaml = content(of: text, origin)
            do throws(YAMLError) {
                let documents = try parse(yaml).documents
                return ManifestSource(name: "\(place) \(text.name)", documents: documents, field: origin.field)
            } catch {
                report(.invalidYAML, origin, path: "\(place) \(text.name), line \(error.line)", error.message)
                return ManifestSource(name: text.name, documents: [], field: origin.field)
            }
        }
    }

    /// Returns the text of a manifest, which is empty until its blob is there.
    private mutating func content(of manifest: ManifestText, _ origin: Origin) -> String {
        guard let blob = manifest.blob else { return manifest.content }
        switch results[.manifest(blob)] {
        case .text(let text)?: return text
        case .failure(let message)?: report(.invalidManifest, origin, path: "manifest \(manifest.name)", message)
        case .objects?, nil: if !requests.contains(.manifest(blob)) { requests.append(.manifest(blob)) }
        }
        return ""
    }

    private mutating func report(
        _ reason: ProfileProblem.Reason, _ origin: Origin, path: String? = nil, value: JSONValue? = nil,
        _ message: String
    ) {
        problems.append(
            ProfileProblem(
                reason, profile: origin.profile, layer: origin.layer, path: path, value: value, field: origin.field,
                message))
    }
}
