import CorbelAPI

extension ProfileDraft {
    /// Does what a button asks for. Its value is a verb and arguments, which spaces separate. Any other value, or a
    /// position that does not exist, changes nothing.
    mutating func perform(_ command: String) {
        let words = command.split(separator: " ").map(String.init)
        let (before, index) = (profile, words.last.flatMap { Int($0) } ?? -1)
        switch words.first ?? "" {
        case "open": pane = Pane(words.last ?? "") ?? pane
        case "use-pack" where words.count >= 4: use(pack: Array(words.dropFirst()))
        case "add-layer": addLayer(ProfileLayer(json: ["type": "addon"]), named: "manifests")
        case "raise-layer" where profile.layers.indices.dropLast().contains(index): raiseLayer(at: index)
        case "remove-layer" where profile.layers.indices.contains(index):
            profile.layers.remove(at: index)
            pane = .general
        case "add-manifest": changeOpenLayer { $0.addManifest() }
        case "remove-manifest":
            changeOpenLayer { if $0.manifests.indices.contains(index) { $0.manifests.remove(at: index) } }
        case "add-variable":
            let name = "variable".unused(among: profile.variables.map(\.name))
            profile.variables.append(ProfileVariable(json: ["name": .string(name)]))
            pane = .variable(profile.variables.count - 1)
        case "remove-variable" where profile.variables.indices.contains(index):
            profile.variables.remove(at: index)
            pane = .general
        default: break
        }
        // Findings refer to positions.
        if profile != before { findings = [] }
    }

    /// - Parameter words: The type, the name, the registry or `-`, and then the version.
    private mutating func use(pack words: [String]) {
        var pack = PackReference()
        pack.name = words[1]
        pack.registry = words[2] == "-" ? nil : words[2]
        pack.version = words.dropFirst(3).joined(separator: " ")
        if case .catalogue(let index?) = pane, profile.layers.indices.contains(index) {
            if profile.layers[index].pack?.name != pack.name { profile.layers[index].presets = [] }
            profile.layers[index].pack = pack
            pane = .layer(index)
            return
        }
        addLayer(ProfileLayer(json: ["type": .string(words[0]), "pack": pack.json]), named: pack.name)
    }

    /// Puts a layer on top of those of its type.
    private mutating func addLayer(_ new: ProfileLayer, named name: String) {
        var layer = new
        layer.name = name.unused(among: profile.layers.map(\.name))
        if layer.pack == nil { layer.addManifest() }
        let index = profile.layers.firstIndex { new.type < $0.type } ?? profile.layers.count
        profile.layers.insert(layer, at: index)
        pane = .layer(index)
    }

    private mutating func raiseLayer(at index: Int) {
        profile.layers.swapAt(index, index + 1)
        switch pane {
        case .layer(index): pane = .layer(index + 1)
        case .layer(index + 1): pane = .layer(index)
        case .catalogue, .review: pane = .general
        default: break
        }
    }

    private mutating func changeOpenLayer(_ change: (inout ProfileLayer) -> Void) {
        guard case .layer(let index) = pane, profile.layers.indices.contains(index) else { return }
        change(&profile.layers[index])
    }
}

extension ProfileLayer {
    fileprivate mutating func addManifest() {
        let name = "manifest".unused(among: self.manifests.map(\.name))
        self.manifests.append(ManifestText(json: ["name": .string(name), "content": ""]))
    }
}

extension String {
    /// Returns the name, with a number if it is taken.
    fileprivate func unused(among taken: [String]) -> String {
        ([self] + taken.indices.map { "\(self)-\($0 + 2)" }).first { !taken.contains($0) } ?? self
    }
}
