import APICore

/// Composes the documents of a stream as JSON trees: resolves types, expands aliases within one budget,
/// and merges `<<`.
struct Composer {
    /// The size of trees with their aliases expanded.
    private struct Cost {
        var values = 0
        /// The length of the texts and keys.
        var bytes = 0

        static func + (a: Cost, b: Cost) -> Cost { Cost(values: a.values + b.values, bytes: a.bytes + b.bytes) }
        static func - (a: Cost, b: Cost) -> Cost { Cost(values: a.values - b.values, bytes: a.bytes - b.bytes) }
    }

    private struct Anchored {
        var value: JSONValue
        /// The cost of each alias of the value.
        var cost: Cost
    }

    private let events: YAMLEventReader
    private let limits: YAMLLimits
    private let plainScalar: ((String) -> String)?
    private var anchors: [String: Anchored] = [:]
    private var spent = Cost()
    private var duplicateKey: YAMLError?

    init(_ events: YAMLEventReader, limits: YAMLLimits, plainScalar: ((String) -> String)?) {
        self.events = events
        self.limits = limits
        self.plainScalar = plainScalar
    }

    /// Returns the next document; `nil` after the last one. An alias names an anchor of its own document.
    mutating func next() throws(YAMLError) -> YAMLDocument? {
        (anchors, duplicateKey) = ([:], nil)
        while true {
            let event = try events.next()
            switch event.kind {
            case .boundary: continue
            case .streamEnd: return nil
            default:
                let root = try value(at: event, depth: 0)
                return YAMLDocument(value: root, line: event.line, duplicateKey: duplicateKey)
            }
        }
    }

    /// Returns the value that starts with an event.
    private mutating func value(at event: YAMLEvent, depth: Int) throws(YAMLError) -> JSONValue {
        guard depth <= limits.depth else { throw event.error("nesting deeper than \(limits.depth)") }
        let start = spent
        try spend(Cost(values: 1), at: event)
        let value =
            switch event.kind {
            case .scalar(let text, let tag, let isPlain): try scalar(text, tag: tag, isPlain: isPlain, at: event)
            case .alias(let name): try expand(name, at: event, depth: depth)
            case .sequenceStart: JSONValue.array(try elements(depth: depth))
            case .mappingStart: JSONValue.object(try fields(depth: depth))
            case .end, .boundary, .streamEnd: throw event.error("expected a value")
            }
        if let anchor = event.anchor { anchors[anchor] = Anchored(value: value, cost: spent - start) }
        return value
    }

    private mutating func spend(_ cost: Cost, at event: YAMLEvent) throws(YAMLError) {
        spent = spent + cost
        guard spent.values <= limits.values else {
            throw event.error("more than \(limits.values) values once aliases are expanded")
        }
        guard spent.bytes <= limits.bytes else {
            throw event.error("more than \(limits.bytes) bytes of text once aliases are expanded")
        }
    }

    private mutating func scalar(
        _ text: String, tag: String, isPlain: Bool, at event: YAMLEvent
    ) throws(YAMLError) -> JSONValue {
        try spend(Cost(bytes: text.utf8.count), at: event)
        guard text.isStreamSafe else { throw event.error(StatusError.tooManyMarks.message) }
        guard isPlain || !tag.isEmpty else { return .string(text) }
        switch PlainScalar.resolve(isPlain ? plainScalar?(text) ?? text : text, tag: tag) {
        case .success(let value): return value
        case .failure(let problem): throw event.error(problem.message)
        }
    }

    private mutating func expand(_ name: String, at event: YAMLEvent, depth: Int) throws(YAMLError) -> JSONValue {
        guard let anchored = anchors[name] else {
            throw event.error("alias \"\(name)\" does not refer to an earlier anchor")
        }
        try spend(anchored.cost, at: event)
        guard depth + anchored.value.nestingDepth <= limits.depth else {
            throw event.error("nesting deeper than \(limits.depth) once aliases are expanded")
        }
        return anchored.value
    }

    private mutating func elements(depth: Int) throws(YAMLError) -> [JSONValue] {
        var elements: [JSONValue] = []
        while let event = try nextInCollection() { elements.append(try value(at: event, depth: depth + 1)) }
        return elements
    }

    private mutating func fields(depth: Int) throws(YAMLError) -> JSONObject {
        var names: Set<String> = []
        var own: [(String, JSONValue)] = []
        var merged: [(String, JSONValue)] = []
        while let event = try nextInCollection() {
            let key = try key(at: event)
            if !event.isMergeKey, !names.insert(key).inserted, duplicateKey == nil {
                duplicateKey = event.error("duplicate field \"\(key)\"")
            }
            let start = try events.next()
            let value = try value(at: start, depth: depth + 1)
            if event.isMergeKey {
                merged += try mergedFields(value, at: start)
            } else {
                own.append((key, value))
            }
        }
        // The mapping's own fields take precedence, the last of equal keys first; then the objects that come first.
        if duplicateKey != nil { own.reverse() }
        return JSONObject(own + merged) { first, _ in first }
    }

    /// Returns the next event in a sequence or a mapping; `nil` at its end.
    private func nextInCollection() throws(YAMLError) -> YAMLEvent? {
        let event = try events.next()
        if case .end = event.kind { return nil }
        return event
    }

    private func mergedFields(_ value: JSONValue, at event: YAMLEvent) throws(YAMLError) -> [(String, JSONValue)] {
        let values = value.arrayValue ?? [value]
        let objects = values.compactMap(\.objectValue)
        guard objects.count == values.count else {
            throw event.error("`<<` merges a mapping or a list of mappings")
        }
        return objects.flatMap { object in object.map { ($0.key, $0.value) } }
    }

    /// Returns the text of a key. Keys are strings in JSON, so numbers and booleans become the text of their value,
    /// as in sigs.k8s.io/yaml.
    private mutating func key(at event: YAMLEvent) throws(YAMLError) -> String {
        switch event.kind {
        case .sequenceStart, .mappingStart: throw event.error("a key must be a scalar")
        default: break
        }
        switch try value(at: event, depth: 0) {
        case .string(let text):
            guard text.unicodeScalars.count <= YAMLLimits.keyLength else {
                throw event.error("a key must have at most \(YAMLLimits.keyLength) characters")
            }
            return text
        case .bool(let value): return value ? "true" : "false"
        case .integer(let value): return String(value)
        case .double(let value): return JSONValue.double(value).encodedText
        case .null, .array, .object: throw event.error("a key must be a string, a number or a boolean")
        }
    }
}

extension YAMLEvent {
    fileprivate var isMergeKey: Bool {
        if case .scalar("<<", tag: _, isPlain: true) = kind { true } else { false }
    }
}
