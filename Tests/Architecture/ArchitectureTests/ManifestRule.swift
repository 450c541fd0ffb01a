/// Checks the dependencies in `Package.swift` against the layers and the table in ``Layering``, and that no source
/// file imports a module that its target does not depend on.
struct ManifestRule: PackageRule {
    let name = "manifest"
    var layering = Layering.corbel

    func violations(in repository: Repository) -> [Violation] {
        guard let file = repository.source("Package.swift") else {
            return [broken(0, "the manifest is missing", "Restore Package.swift")]
        }
        let manifest = Manifest(reading: file)
        let declared = Dictionary(manifest.targets.map { ($0.name, $0) }) { first, _ in first }
        let strays = repository.modules.subtracting(declared.keys).sorted().map {
            broken(0, "the folder \($0) is not a target", "Declare it with module(\"Layer/\($0)\", […])")
        }
        return strays
            + manifest.unreadable.map { broken($0, "this dependency is not a name", "Give it a constant or a string") }
            + manifest.targets.flatMap {
                layers(of: $0, declared) + dependencies(of: $0, in: manifest) + cycle(at: $0, in: manifest)
            }
            + agent(in: manifest)
            + repository.sources.flatMap { undeclared(in: $0, declared, manifest) }
    }

    private func layers(of target: Manifest.Target, _ declared: [String: Manifest.Target]) -> [Violation] {
        guard let rank = Layering.ranks[target.layer] else {
            let layers = Layering.ranks.keys.sorted().joined(separator: ", ")
            return [broken(target.line, "\(target.name) is in no layer", "Move it into one of \(layers)")]
        }
        return target.dependencies.compactMap { declared[$0] }.filter { Layering.ranks[$0.layer] ?? 0 > rank }.map {
            broken(
                target.line, "\(target.name) must not depend on \($0.name), which is in a higher layer",
                "Move what both need into a lower layer")
        }
    }

    private func dependencies(of target: Manifest.Target, in manifest: Manifest) -> [Violation] {
        guard let module = layering.modules[target.name] else {
            return [
                broken(target.line, "target \(target.name) is not in the table", "Add it to Layering.swift")
            ]
        }
        return target.dependencies.compactMap { dependency in
            if let product = manifest.products[dependency] {
                return allows(product, module)
                    ? nil : broken(target.line, "\(target.name) must not depend on \(product)", help(product))
            }
            return verdict(on: dependency, of: module).map { broken(target.line, $0, $1) }
        }
    }

    /// Returns what is wrong with a dependency on another module and what to do instead; `nil` if it is allowed.
    private func verdict(on name: String, of module: Layering.Module) -> (String, String)? {
        guard let dependency = layering.modules[name] else {
            return ("\(module.name) depends on \(name), which is not in the table", "Add it to Layering.swift")
        }
        if module.isPure && !dependency.isPure {
            return ("\(module.name) is pure and must not depend on \(name), which is not", "Pass a value in")
        }
        return nil
    }

    private func cycle(at target: Manifest.Target, in manifest: Manifest) -> [Violation] {
        let isCyclic = target.dependencies.contains { manifest.reachable(from: $0).contains(target.name) }
        let message = "\(target.name) depends on itself in a cycle"
        return isCyclic ? [broken(target.line, message, "Move what both need into a module below")] : []
    }

    private func agent(in manifest: Manifest) -> [Violation] {
        let linked = manifest.reachable(from: "corbel-agent").sorted()
        return linked.filter { layering.modules[$0]?.bringsFoundation ?? false }.map {
            broken(0, "corbel-agent links \($0), which brings all of Foundation", "Keep it behind the hub's modules")
        }
    }

    private func allows(_ product: String, _ module: Layering.Module) -> Bool {
        if layering.shared.contains(product) { return !module.isPure }
        return layering.owner(of: product) == module.name
            || layering.exceptions.contains { $0.library == product && $0.importer == module.name }
    }

    private func help(_ product: String) -> String {
        layering.owner(of: product).map { "Go through \($0), its owner" } ?? "Name its owner in Layering.swift"
    }

    /// Returns imports that compile only because another target happens to build the module first.
    private func undeclared(
        in file: SourceFile, _ declared: [String: Manifest.Target], _ manifest: Manifest
    ) -> [Violation] {
        guard let target = file.module.flatMap({ declared[$0] }) else { return [] }
        let own = Set(target.dependencies.map { manifest.products[$0] ?? $0 })
        return ImportRule.imports(of: file).filter { layering.modules[$0.module] != nil && !own.contains($0.module) }
            .map {
                Violation(
                    rule: name, path: file.path, line: $0.line,
                    message: "\(target.name) imports \($0.module) without depending on it",
                    instead: "Add it to the target in Package.swift")
            }
    }

    private func broken(_ line: Int, _ message: String, _ instead: String) -> Violation {
        Violation(rule: name, path: "Package.swift", line: line, message: message, instead: instead)
    }
}

/// The targets of a manifest that declares them as `module("Layer/Name", ["Other", library])` and `program(…)`.
struct Manifest {
    struct Target: Equatable {
        var name: String
        /// The folder of `Sources` that contains the target.
        var layer: String
        var dependencies: [String]
        var line: Int
    }

    private(set) var targets: [Target] = []
    /// The products by the names of their constants: `let yams = Target.Dependency.product(name: "Yams", …)`.
    private(set) var products: [String: String] = [:]
    /// The lines of dependencies that are neither a string nor a constant.
    private(set) var unreadable: [Int] = []

    init(reading file: SourceFile) {
        for index in file.tokens.indices {
            readProduct(file.tokens[index...])
            readTarget(file.tokens[index...])
        }
    }

    private mutating func readProduct(_ tokens: ArraySlice<Token>) {
        let words = tokens.prefix(11).map(\.text)
        guard words.count == 11, words[0] == "let" else { return }
        let isLibrary = ["product", "target"].contains(words[7])
        if isLibrary, Array(words[2..<10]) == ["=", "Target", ".", "Dependency", ".", words[7], "(", "name"] {
            products[words[1]] = tokens.dropFirst(11).first?.text
        }
    }

    private mutating func readTarget(_ tokens: ArraySlice<Token>) {
        let head = Array(tokens.prefix(3))
        guard head.count == 3, head[0].isWord("module") || head[0].isWord("program"), head[1].isSymbol("("),
            head[2].kind == .string
        else { return }
        let folders = head[2].text.split(separator: "/").map(String.init)
        var target = Target(name: folders.last ?? "", layer: folders.first ?? "", dependencies: [], line: head[2].line)
        let rest = tokens.dropFirst(3)
        if let list = rest.dropFirst().first, list.isSymbol("[") {
            for token in rest.dropFirst(2).prefix(while: { !$0.isSymbol("]") }) where !token.isSymbol(",") {
                if token.kind == .symbol {
                    unreadable.append(token.line)
                } else {
                    target.dependencies.append(token.text)
                }
            }
        }
        targets.append(target)
    }

    /// Returns a target and everything that it depends on, directly or indirectly.
    func reachable(from name: String) -> Set<String> {
        var seen: Set<String> = []
        var open = [name]
        while let next = open.popLast() {
            if seen.insert(next).inserted { open += targets.first { $0.name == next }?.dependencies ?? [] }
        }
        return seen
    }
}
