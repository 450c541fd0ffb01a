import CorbelAPI
import WebUI
import YAML

// Takes what was typed into the draft. Invalid input is kept as it is, for the API to refuse, so that none is lost.
extension ProfileDraft {
    /// Reads the fields of the pane that the form has shown.
    mutating func read(_ form: FormState) {
        let before = profile
        switch pane {
        case .general: readGeneral(form)
        case .layer(let index) where profile.layers.indices.contains(index): profile.layers[index].read(form)
        case .variable(let index) where profile.variables.indices.contains(index): profile.variables[index].read(form)
        default: break
        }
        guard profile != before else { return }
        findings = findings.filter { Pane(showing: $0.field) != pane }
    }

    private mutating func readGeneral(_ form: FormState) {
        profile.change(\.summary, to: form.nonEmpty("description"))
        profile.change(\.type, to: ClusterProfile.ProfileType(rawValue: form["type"]))
        guard isNew else { return }
        profile.namespace = form["project"]
        profile.identify(name: form["name"], version: form["version"])
    }
}

extension ClusterProfile {
    /// The parts that a draft has: the namespace, the name and the spec.
    var editableCopy: ClusterProfile {
        var copy = ClusterProfile(namespace: namespace, name: name)
        copy.spec = spec
        return copy
    }

    /// Sets the name that all versions share and the version, and derives the object's name from both.
    mutating func identify(name: String, version: String) {
        self.sharedName = name
        self.version = version
        self.name = Pack.objectName(name, version)
    }
}

extension ProfileLayer {
    /// Returns a list of the layer as YAML, or the text that was typed if that is not YAML.
    func listText(_ key: String) -> String { json[key].map { $0.stringValue ?? $0.yamlText } ?? "" }

    var priorityText: String { json["installPriority"]?.plainText ?? "0" }

    fileprivate mutating func read(_ form: FormState) {
        change(\.name, to: form["name"])
        change(\.type, to: LayerType(rawValue: form["type"]) ?? self.type)
        if var pack = self.pack {
            pack.change(\.version, to: form["version"])
            change(\.pack, to: pack)
        }
        let presets = form.all("presets")
        if Set(presets) != Set(self.presets) { self.presets = presets }
        if let values = form.edited("values", from: self.values) { self.values = values }
        if form.edited("priority", from: priorityText) != nil {
            let text = form["priority"]
            json["installPriority"] = text.isEmpty ? nil : Int(text).map { JSONValue($0) } ?? JSONValue.string(text)
        }
        for (name, key) in [("probes", "readyToProceed"), ("snapshots", "volumeSnapshots")] {
            guard let text = form.edited(name, from: listText(key)) else { continue }
            let list = (try? JSONValue(yaml: text)) ?? .string(text)
            json[key] = list.isNull ? nil : list
        }
        var manifests = self.manifests
        for index in manifests.indices {
            manifests[index].change(\.name, to: form["manifest-name-\(index)"])
            guard let text = form.edited("manifest-\(index)", from: manifests[index].content) else { continue }
            manifests[index].content = text
        }
        change(\.manifests, to: manifests)
    }
}

extension ProfileVariable {
    private static let flagNames = ["required", "immutable", "sensitive", "hidden"]

    /// The Boolean fields that are true, by their names in the API.
    var enabledFlags: [String] { Self.flagNames.filter { json[$0] == true } }

    fileprivate mutating func read(_ form: FormState) {
        change(\.name, to: form["name"])
        change(\.displayName, to: form.nonEmpty("display-name"))
        change(\.summary, to: form.nonEmpty("description"))
        change(\.format, to: Format(rawValue: form["format"]) ?? self.format)
        change(\.inputType, to: InputType(rawValue: form["input"]) ?? self.inputType)
        if let text = form.edited("regex", from: self.regex ?? "") { self.regex = text.isEmpty ? nil : text }
        if let text = form.edited("default", from: defaultValue?.plainText ?? "") {
            self.declaredDefault = text.isEmpty ? nil : JSONValue.string(text)
        }
        for flag in Self.flagNames where form.all("flags").contains(flag) != (json[flag] == true) {
            json[flag] = .bool(json[flag] != true)
        }
        guard let text = form.edited("options", from: options.joined(separator: "\n")) else { return }
        let known = self.choices
        self.choices = text.split(separator: "\n").map(String.init).map { value in
            known.first { $0.value == value } ?? ProfileVariable.Choice(json: ["value": .string(value)])
        }
    }
}

extension JSONView {
    /// Sets a field unless it has this value, so that an absent field stays absent.
    fileprivate mutating func change<Value: Equatable>(_ field: KeyPath<Fields, Field<Value>>, to value: Value) {
        if self[dynamicMember: field] != value { self[dynamicMember: field] = value }
    }
}

extension FormState {
    /// Returns a text if the user has changed it. Forms lose carriage returns, which is no change.
    fileprivate func edited(_ name: String, from shown: String) -> String? {
        guard let text = fields?[name] else { return nil }
        return text.utf8.elementsEqual(shown.utf8.filter { $0 != UInt8(ascii: "\r") }) ? nil : text
    }
}

extension JSONValue {
    /// A string without quotes, or any other value as JSON.
    var plainText: String { stringValue ?? encodedText }
}
