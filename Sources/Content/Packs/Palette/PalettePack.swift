import CorbelAPI
public import Effects
import Helm
import YAML

/// A directory with a pack for Palette. Source: "Add a Custom Pack" in Palette's documentation.
public struct PalettePack {
    /// The file that marks such a directory.
    public static let marker = "pack.json"
    /// The key among a template's values that holds the macros of its text.
    private static let macrosKey = "templateMacros"

    private enum Source {
        case directory(any FileReader)
        /// The files by their paths within the pack.
        case archive([String: [UInt8]])
    }

    private let directory: String
    private let source: Source
    private let commands: any CommandRunner

    /// - Parameter directory: An absolute path.
    public init(directory: String, files: any FileReader, commands: any CommandRunner) {
        self.directory = directory
        source = .directory(files)
        self.commands = commands
    }

    /// Returns `nil` unless the archive has a pack, at its top or in a directory there.
    init?(archive: TarArchive, commands: any CommandRunner) {
        let paths = archive.files.keys.sorted()
        guard !paths.contains(where: { $0.wholeMatch(of: /([^\/]+\/)?Chart\.yaml/) != nil }),
            let marker = paths.first(where: { $0.wholeMatch(of: /([^\/]+\/)?pack\.json/) != nil })
        else { return nil }
        let prefix = marker.dropLast(Self.marker.count)
        let files = archive.files.filter { $0.key.hasPrefix(prefix) }
        directory = prefix.isEmpty ? "." : String(prefix.dropLast())
        source = .archive(Dictionary(files.map { (String($0.key.dropFirst(prefix.count)), $0.value) }) { $1 })
        self.commands = commands
    }

    /// - Throws: `StatusError` that names the file that is missing or invalid.
    public func draft() async throws -> PackDraft {
        guard let json = try? JSONValue(parsing: try await text(Self.marker)), let name = json["name"]?.stringValue,
            let version = json["version"]?.stringValue,
            let layer = json["layer"]?.stringValue.flatMap({ LayerType(rawValue: $0) })
        else {
            throw invalid(Self.marker, "must be JSON with a name, a version and a layer: os, k8s, cni, csi or addon")
        }
        var draft = PackDraft(name: name.dnsLabel, version: version)
        draft.pack.layer = layer
        draft.pack.isFromPalette = true
        draft.pack.displayName = json["displayName"]?.stringValue
        draft.pack.values = try await optionalText("values.yaml")
        let values = try parse(draft.pack.values.maskingMacros, of: "values.yaml")
        for path in json["charts"]?.stringList ?? [] { try await addChart(path, values: values, to: &draft) }
        for path in json["kubeManifests"]?.stringList ?? [] { try await addManifest(path, values: values, to: &draft) }
        draft.pack.presets = try await document("presets.yaml")["presets"]?.arrayValue?.map(Self.preset) ?? []
        let schema = PaletteSchema(try await document("schema.yaml").objectValue ?? [:], defaults: values)
        draft.pack.valuesSchema = schema.json == [:] ? nil : schema.json
        draft.warnings += schema.warnings
        Self.addConstraints(of: json, to: &draft)
        return draft
    }

    private func addChart(_ path: String, values: JSONValue, to draft: inout PackDraft) async throws {
        let package = try await bytes(path)
        let chart: Chart
        do {
            chart = try await Chart(package: package, commands: commands)
        } catch let error as StatusError {
            throw invalid(path, error.message)
        }
        // Some packs have a chart's values under the name of its file.
        let key = [chart.name, Self.stem(of: path)].first { values["charts", $0] != nil }
        draft.add(chart, named: key ?? chart.name, in: .charts)
    }

    /// A manifest is a Go template over `manifests.NAME`. Without such values, and if it is YAML as it stands, its
    /// braces belong to an application, such as Istio's sidecar injector.
    private func addManifest(_ path: String, values: JSONValue, to draft: inout PackDraft) async throws {
        let (name, text) = (Self.stem(of: path), try await self.text(path))
        let masked = text.maskingMacros
        let limits = YAMLLimits(bytes: Chart.sizeLimit, values: 1_000_000)
        guard masked.contains("{{"),
            values["manifests", name] != nil || (try? YAMLDocument.stream(parsing: masked, limits: limits)) == nil
        else {
            draft.add(manifest: text, named: name.dnsLabel)
            return
        }
        let template = try movingMacros(of: text, named: name, to: &draft)
        draft.add(try await Chart(name: name, template: template, commands: commands), named: name, in: .manifests)
        if template.contains(".Spectro.") {
            draft.warnings.append("\(path): Helm cannot render .Spectro; replace it with a macro or a value")
        }
    }

    /// Returns the template with a value in place of each macro, because macros are expanded before Helm runs.
    private func movingMacros(of text: String, named name: String, to draft: inout PackDraft) throws -> String {
        var macros: [String] = []
        let template = text.replacingMacros { macro in
            macros.append(macro)
            return "{{ index $.Values.\(Self.macrosKey) \(macros.count - 1) }}"
        }
        guard !macros.isEmpty else { return text }
        var values = try parse(draft.pack.values, of: "values.yaml (quote its macros)")
        values["manifests", name, Self.macrosKey] = JSONValue(macros)
        draft.pack.values = values.yamlText
        return template
    }

    private static func preset(_ json: JSONValue) -> PackPreset {
        var preset = PackPreset()
        preset.name = json["name"]?.stringValue ?? ""
        preset.displayName = json["displayName"]?.stringValue
        preset.group = json["group"]?.stringValue
        preset.remove = json["remove"]?.stringList ?? []
        preset.add = json["add"]?.stringValue ?? ""
        return preset
    }

    private static func addConstraints(of json: JSONValue, to draft: inout PackDraft) {
        let types: [String: PackDependency.DependencyType] = [
            "required": .required, "optional": .optional, "notSupported": .conflicts, "upgrade": .upgradesFrom,
        ]
        for entry in json["constraints", "dependencies"]?.arrayValue ?? [] {
            let (name, kind) = (entry.text("packName") ?? "", entry.text("type") ?? "optional")
            guard let type = types[kind] else {
                draft.warnings.append("pack.json: the constraint of type \(kind) on \(name) is left out")
                continue
            }
            var dependency = PackDependency()
            dependency.pack = name
            dependency.type = type
            dependency.minVersion = entry.text("minVersion")
            dependency.maxVersion = entry.text("maxVersion")
            draft.pack.dependencies.append(dependency)
        }
        for entry in json["constraints", "resources"]?.arrayValue ?? [] {
            var resources = draft.pack.resources ?? PackResources()
            switch (entry.text("type"), entry["minLimit"]?.intValue) {
            case ("cpu", let amount?): resources.millicores = amount
            case ("memory", let amount?): resources.memoryMiB = amount
            case (let type, _):
                draft.warnings.append("pack.json: the constraint on the resource \(type ?? "") is left out")
                continue
            }
            draft.pack.resources = resources
        }
        if json["ansibleRoles"]?.arrayValue?.first != nil {
            draft.warnings.append("pack.json: ansibleRoles is left out")
        }
    }

    // MARK: - Files

    private static func stem(of path: String) -> String {
        String(path.split(separator: "/").last ?? "").replacing(/\.[a-z]+$/, with: "")
    }

    private func bytes(_ path: String) async throws -> [UInt8] {
        switch source {
        case .directory(let files): return try await bytes(path, in: files)
        case .archive(let files):
            guard let bytes = files[String(path.trimmingPrefix("./"))] else { throw invalid(path, "no such file") }
            return bytes
        }
    }

    private func bytes(_ path: String, in files: any FileReader) async throws -> [UInt8] {
        // Another's pack must not publish the files of the user who pushes it.
        var place = directory
        for component in path.split(separator: "/") {
            place += "/\(component)"
            guard let entry = try await files.entry(at: place) else { throw invalid(path, "no such file") }
            guard component != "..", entry.kind != .symbolicLink else {
                throw invalid(path, "must be a file within the pack's directory, not a link")
            }
        }
        return try await files.read(place, limit: Chart.sizeLimit)
    }

    private func text(_ path: String) async throws -> String {
        guard let text = String(file: try await bytes(path)) else { throw invalid(path, "is not UTF-8 or UTF-16 text") }
        return text
    }

    private func optionalText(_ path: String) async throws -> String {
        switch source {
        case .directory(let files): try await files.exists("\(directory)/\(path)") ? try await text(path) : ""
        case .archive(let files): files[path] != nil ? try await text(path) : ""
        }
    }

    private func document(_ path: String) async throws -> JSONValue { try parse(await optionalText(path), of: path) }

    private func parse(_ text: String, of path: String) throws -> JSONValue {
        do {
            return try JSONValue(yaml: text, isStrict: false)
        } catch {
            throw invalid(path, error.description)
        }
    }

    private func invalid(_ path: String, _ problem: String) -> StatusError {
        StatusError(.invalid, "\(directory)/\(path): \(problem)")
    }
}

extension JSONValue {
    /// Returns a field's text; `nil` if it is empty, as Palette writes fields that are not set.
    func text(_ key: String) -> String? { self[key]?.stringValue.flatMap { $0.isEmpty ? nil : $0 } }
}
