import CorbelAPI
import Revisions

/// Resolves the macros of a cluster's layers: variables, references between packs, and system values.
///
/// References are resolved transitively, and each only once. A cycle is reported with its members. A text uses the
/// variables of the profile that owns it, wherever it is referenced from.
struct MacroEvaluator {
    /// The result of evaluating a text or a tree.
    struct Evaluated {
        var value: JSONValue
        /// All direct and indirect inputs of the value, by ``MacroReference/inputName``.
        var inputs: Set<String> = []
        /// The approximate length in bytes.
        var size = 1
    }

    /// The location of a text.
    struct Location {
        var layer: Int
        /// The prefix of the path in messages, such as `manifest web, line 1`; empty for values.
        var text = ""
        /// The profile's field that contains the text.
        var field: String
        var path = ValuePath()

        func field(_ name: String) -> Location { appending(path.field(name)) }
        func index(_ index: Int) -> Location { appending(path.index(index)) }

        private func appending(_ path: ValuePath) -> Location {
            var location = self
            location.path = path
            return location
        }

        var pathText: String { [text, path.description].filter { !$0.isEmpty }.joined(separator: ": ") }
    }

    /// The maximum length of everything that macros insert, in bytes: references to long values, and to values that
    /// refer to others, could make a small profile huge.
    static let insertionLimit = 8 << 20
    static let chainLimit = 64
    /// The maximum nesting depth of values with their references resolved.
    static let depthLimit = 100

    private let layers: [LayerSource]
    private let system: [SystemMacro: String]
    /// Returns what takes the place of a sensitive variable's value; `nil` for a placeholder.
    private let reveal: ((String) -> String)?
    /// The paths that macros have referred to, by layer.
    private(set) var referenced: [Set<[String]>]
    /// The layers whose macros have referred to values, by the layer of the values.
    private(set) var readers: [Set<Int>]
    private var references: [String: Evaluated?] = [:]
    private var chain: [String] = []
    /// The number of trees that are being evaluated, across all references of ``chain``.
    private var nesting = 0
    private var reportedCycles: Set<[String]> = []
    /// The length of everything that macros have inserted so far, and the number of its inputs.
    private var inserted = 0
    private(set) var problems = ProblemList()

    init(layers: [LayerSource], system: [SystemMacro: String], reveal: ((String) -> String)? = nil) {
        self.reveal = reveal
        referenced = layers.map { _ in [] }
        readers = layers.map { _ in [] }
        self.layers = layers
        self.system = system
    }

    /// Returns the tree with its macros resolved. A macro that cannot be resolved becomes `null`, or is left out of
    /// its text, and is reported in ``problems``.
    mutating func evaluate(_ tree: JSONValue, at location: Location) -> Evaluated {
        if let size = MacroTemplate.sizeWithoutMacros(of: tree) { return Evaluated(value: tree, size: size) }
        guard nesting <= Self.depthLimit + chain.count else { return tooDeep(at: location) }
        nesting += 1
        defer { nesting -= 1 }
        switch tree {
        case .string(let text): return evaluate(text, at: location)
        case .array(let elements):
            var result = Evaluated(value: .null)
            var values: [JSONValue] = []
            for (index, element) in elements.enumerated() {
                values.append(merge(evaluate(element, at: location.index(index)), into: &result))
            }
            result.value = .array(values)
            return result
        case .object(let object):
            var result = Evaluated(value: .null)
            var fields: [(String, JSONValue)] = []
            for field in object {
                let key = merge(evaluate(field.key, at: location), into: &result)
                if !SecretPlaceholder.variables(in: key).isEmpty {
                    report(.sensitiveValue, at: location, "the name of a field must not contain a sensitive variable")
                }
                let value = merge(evaluate(field.value, at: location.field(key.interpolated)), into: &result)
                fields.append((key.interpolated, value))
            }
            result.value = .object(JSONObject(fields) { $1 })
            return result
        case .null, .bool, .integer, .double: return Evaluated(value: tree)
        }
    }

    private mutating func tooDeep(at location: Location) -> Evaluated {
        let message = "the values nest deeper than \(Self.depthLimit) once their macros are resolved; flatten them"
        report(.unresolvedReference, at: location, message)
        return Evaluated(value: .null)
    }

    private func merge(_ part: Evaluated, into whole: inout Evaluated) -> JSONValue {
        whole.inputs.formUnion(part.inputs)
        whole.size += part.size
        return part.value
    }

    private mutating func evaluate(_ text: String, at location: Location) -> Evaluated {
        if let expression = MacroTemplate.bareExpression(in: text) {
            // The quotes that a function adds to a whole scalar are those of YAML.
            return resolve(expression, at: location, omitting: [.quote, .squote]) ?? Evaluated(value: .null)
        }
        var result = Evaluated(value: .null)
        var expanded = ""
        for piece in MacroTemplate.pieces(of: text) {
            switch piece {
            case .text(let text):
                expanded += text
                result.size += text.utf8.count
            case .macro(let expression, let isAligned):
                let applied: [MacroFunction] = isAligned ? [.indent, .nindent] : []
                guard let part = resolve(expression, at: location, omitting: applied) else { continue }
                let inserted = merge(part, into: &result).interpolated
                expanded += isAligned ? aligned(inserted, after: expanded, in: &result, at: location) : inserted
                if !part.value.isScalar {
                    let message =
                        "the value is of type \(part.value.typeName); only a string, a number or a boolean can be "
                        + "inserted into text"
                    report(.unresolvedReference, at: location, value: .string(macro(expression)), message)
                }
            }
        }
        result.value = .string(expanded)
        return result
    }

    /// Returns a text whose further lines are indented by the spaces at the end of `head`.
    private mutating func aligned(
        _ text: String, after head: String, in whole: inout Evaluated, at location: Location
    ) -> String {
        let lines = text.utf8.count { $0 == UInt8(ascii: "\n") }
        guard lines > 0 else { return text }
        let margin = head.utf8.reversed().prefix { $0 == UInt8(ascii: " ") }.count
        whole.size += lines * margin
        spend(lines * margin, at: location)
        guard !isStopped else { return "" }
        return MacroFunction.replacing("\n", with: "\n" + String(repeating: " ", count: margin), in: text) ?? ""
    }

    /// - Parameter omitted: The functions that only convert to a string if they are the last.
    private mutating func resolve(
        _ expression: String, at location: Location, omitting omitted: [MacroFunction]
    ) -> Evaluated? {
        guard !isStopped, let pipeline = pipeline(expression, at: location, omitting: omitted),
            let evaluated = value(of: pipeline, written: expression, at: location), !isStopped
        else { return nil }
        spend(evaluated.size + evaluated.inputs.count, at: location)
        let depth = location.path.components.count + evaluated.value.nestingDepth
        return depth <= Self.depthLimit ? evaluated : tooDeep(at: location)
    }

    private mutating func spend(_ bytes: Int, at location: Location) {
        inserted += bytes
        guard inserted > Self.insertionLimit else { return }
        let message = "the macros insert more than \(Self.insertionLimit) bytes in total; refer to fewer long values"
        report(.unresolvedReference, at: location, message)
    }

    /// Whether a limit is reached. The layers are then invalid, and evaluation stops.
    private var isStopped: Bool { inserted > Self.insertionLimit || problems.isFull }

    private mutating func pipeline(
        _ expression: String, at location: Location, omitting omitted: [MacroFunction]
    ) -> MacroPipeline? {
        do throws(MacroPipeline.Failure) {
            var pipeline = try MacroPipeline(expression)
            if let last = pipeline.commands.last, let function = last.function, omitted.contains(function) {
                let operands = function.argumentCount == 1 ? last.operands : []
                pipeline.commands[pipeline.commands.count - 1] = .init(function: .toString, operands: operands)
            }
            return pipeline
        } catch {
            report(.unknownMacro, at: location, value: .string(macro(expression)), error.message)
            return nil
        }
    }

    private mutating func value(of pipeline: MacroPipeline, written: String, at location: Location) -> Evaluated? {
        let hasDefault = pipeline.commands.contains { $0.function == .default }
        var result = Evaluated(value: .null)
        for (index, command) in pipeline.commands.enumerated() {
            var arguments: [JSONValue] = []
            for operand in command.operands {
                switch operand {
                case .literal(let value):
                    let size = MacroTemplate.sizeWithoutMacros(of: value) ?? value.encoded.count
                    arguments.append(merge(Evaluated(value: value, size: size), into: &result))
                case .reference(let reference) where hasDefault && isAbsent(reference, at: location):
                    arguments.append(.null)
                case .reference(let reference):
                    guard let part = value(of: reference, at: location) else { return nil }
                    arguments.append(merge(part, into: &result))
                }
            }
            if index > 0 { arguments.append(result.value) }
            guard let function = command.function, function == .default || !hasDefault || arguments.last != .null else {
                result.value = arguments.last ?? .null
                continue
            }
            // Whatever is computed from a sensitive variable is sensitive.
            let secret = SecretPlaceholder.variables(in: .array(arguments)).first.map(SecretPlaceholder.text(for:))
            guard let value = secret.map({ JSONValue.string($0) }) ?? function(arguments),
                value.stringValue?.utf8.count ?? 0 <= Self.insertionLimit
            else {
                let types = arguments.map(\.typeName).joined(separator: ", ")
                let message = "\(function) fails for these arguments (\(types)), or its result is too long"
                report(.unresolvedReference, at: location, value: .string(macro(written)), message)
                return nil
            }
            result.value = value
            result.size = max(result.size, value.stringValue?.utf8.count ?? 0)
        }
        return result
    }

    /// Whether a reference has no value, which a `default` makes up for.
    private func isAbsent(_ reference: MacroReference, at location: Location) -> Bool {
        switch reference {
        case .variable(let name): return layers[location.layer].profile.variables[name] == .absent
        case .system(let name): return text(of: name, at: location).isEmpty
        case .pack(let pack, let path):
            var current = owner(ofPack: pack, at: location).map { layers[$0].values }
            for component in path {
                guard let value = current else { break }
                if MacroTemplate.bareExpression(in: value.stringValue ?? "") != nil { return false }
                current = child(component, of: value)
            }
            return current == nil
        }
    }

    private mutating func value(of reference: MacroReference, at location: Location) -> Evaluated? {
        switch reference {
        case .variable(let name): return variable(name, at: location)
        case .system(let name): return system(name, at: location)
        case .pack(let pack, let path):
            guard var evaluated = self.reference(pack, path, at: location) else { return nil }
            evaluated.inputs.insert(reference.inputName)
            return evaluated
        }
    }

    private mutating func variable(_ name: String, at location: Location) -> Evaluated? {
        let input: Set = ["var.\(name)"]
        switch layers[location.layer].profile.variables[name] {
        case .value(let value)?: return Evaluated(value: value, inputs: input, size: value.interpolated.utf8.count)
        case .secret(_, let text)?:
            let shown = reveal?(text) ?? SecretPlaceholder.text(for: name)
            return Evaluated(value: .string(shown), inputs: input, size: shown.utf8.count)
        case .invalid?: return nil
        case .absent?:
            let message = "variable \(name) has neither a value nor a default"
            report(.missingVariable, at: location, value: .string("{{ .corbel.var.\(name) }}"), message)
            return nil
        case nil:
            let declared = layers[location.layer].profile.variables.keys.sorted().joined(separator: ", ")
            let message =
                "the profile declares no variable \(name); it declares \(declared.isEmpty ? "none" : declared)"
            report(.undeclaredVariable, at: location, value: .string("{{ .corbel.var.\(name) }}"), message)
            return nil
        }
    }

    /// Returns the value of a system macro, which is empty if it has none.
    private func text(of name: SystemMacro, at location: Location) -> String {
        let profile = layers[location.layer].profile
        return switch name {
        case .profileName: profile.name
        case .profileVersion: profile.version
        case .profileUID: profile.uid
        default: system[name] ?? ""
        }
    }

    private mutating func system(_ name: SystemMacro, at location: Location) -> Evaluated? {
        let text = self.text(of: name, at: location)
        guard !text.isEmpty else {
            report(.unresolvedReference, at: location, "{{ .corbel.system.\(name.rawValue) }} \(name.absence)")
            return nil
        }
        return Evaluated(value: .string(text), inputs: ["system.\(name.rawValue)"], size: text.utf8.count)
    }
}

// References between packs.
extension MacroEvaluator {
    /// Returns the layer that a macro means by a pack: its own if that has the pack, and otherwise the first that has.
    private func owner(ofPack pack: String, at location: Location) -> Int? {
        ([location.layer] + layers.indices).first { layers[$0].layer.pack?.name == pack }
    }

    /// Returns the resolved value at a path of a pack's values.
    mutating func reference(_ pack: String, _ path: [String], at location: Location) -> Evaluated? {
        let key = MacroReference.pack(pack, path: path).inputName
        let owner = owner(ofPack: pack, at: location)
        if let owner { readers[owner].insert(location.layer) }
        if let known = references["\(owner ?? -1) \(key)"] { return known }
        guard !isCycle(key, at: location) else { return nil }
        guard let layer = owner else {
            let packs = layers.compactMap { $0.layer.pack?.name }.joined(separator: ", ")
            let message = "no layer has the pack \(pack); the packs are \(packs)"
            report(.unresolvedReference, at: location, value: .string(macro(".corbel.\(key)")), message)
            return nil
        }
        referenced[layer].insert(path)
        chain.append(key)
        let result = follow(path, in: layer, from: location)
        chain.removeLast()
        references["\(owner ?? -1) \(key)"] = .some(result)
        return result
    }

    /// Follows the path through the layer's values. A macro on the path is resolved before the path continues.
    private mutating func follow(_ path: [String], in layer: Int, from location: Location) -> Evaluated? {
        var current = layers[layer].values
        var target = Location(layer: layer, field: layers[layer].valuesField)
        var inputs: Set<String> = []
        for (index, component) in path.enumerated() {
            if case .string(let text) = current, MacroTemplate.bareExpression(in: text) != nil {
                let resolved = evaluate(current, at: target)
                inputs.formUnion(resolved.inputs)
                current = resolved.value
            }
            guard let next = child(component, of: current) else {
                let missing = path[...index].joined(separator: ".")
                let pack = layers[layer].layer.pack?.name ?? ""
                let expression = ".corbel.pack.\(pack).\(path.joined(separator: "."))"
                let message = "pack \(pack) has no value \(missing)"
                report(.unresolvedReference, at: location, value: .string(macro(expression)), message)
                return nil
            }
            current = next
            target = target.field(component)
        }
        var result = evaluate(current, at: target)
        result.inputs.formUnion(inputs)
        return result
    }

    private func child(_ component: String, of value: JSONValue) -> JSONValue? {
        guard let elements = value.arrayValue else { return value[component] }
        return Int(component).flatMap { elements.indices.contains($0) ? elements[$0] : Optional.none }
    }

    private mutating func isCycle(_ key: String, at location: Location) -> Bool {
        if let start = chain.firstIndex(of: key) {
            let members = Array(chain[start...])
            if reportedCycles.insert(members.sorted()).inserted {
                let shown = (members + [key]).map { String($0.dropFirst("pack.".count)) }.joined(separator: " -> ")
                report(.referenceCycle, at: location, "circular reference: \(shown)")
            }
            return true
        }
        if chain.count >= Self.chainLimit {
            report(.unresolvedReference, at: location, "references nest deeper than \(Self.chainLimit)")
            return true
        }
        return false
    }

    private func macro(_ expression: String) -> String { MacroText.written(expression) }

    mutating func report(
        _ reason: ProfileProblem.Reason, at location: Location, value: JSONValue? = nil, _ message: String
    ) {
        let source = layers[location.layer]
        let path = location.pathText
        let problem = ProfileProblem(
            reason, profile: source.profile.title, layer: source.layer.name, path: path.isEmpty ? nil : path,
            value: value,
            field: location.field, message)
        problems.append(problem)
    }
}
