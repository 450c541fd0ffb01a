/// Where the values of a YAML text are, so that a message about a path can be shown at its line.
public struct YAMLOutline: Sendable {
    /// A key of a mapping, or an element of a list.
    public struct Entry: Sendable, Hashable {
        /// The keys from the root of its document, with dots and indexes: `web.ports[0].name`.
        public var path: String
        /// The line, counted from 1.
        public var line: Int
    }

    private static let entryLimit = 20_000
    /// Bounds the recursion, in bytes of a path. The entries of a text that nests deeper are not reliable.
    private static let pathLimit = 300

    /// The entries of all documents in the order of the text, up to its first syntax error.
    public private(set) var entries: [Entry] = []
    private var hasEnded = false

    /// Reads a text. Aliases are not expanded.
    public init(of text: String) {
        guard let events = try? YAMLEventReader(of: text) else { return }
        while let event = next(of: events) { read(event, at: "", from: events) }
    }

    /// Reads the value that starts with an event.
    private mutating func read(_ start: YAMLEvent, at path: String, from events: YAMLEventReader) {
        switch start.kind {
        case .mappingStart where path.utf8.count <= Self.pathLimit:
            while let key = next(of: events) {
                guard case .scalar(let name, _, _) = key.kind, let value = next(of: events) else { return }
                let child = path.isEmpty ? name : "\(path).\(name)"
                entries.append(Entry(path: child, line: key.line))
                // An empty path would stop counting the depth.
                read(value, at: child.isEmpty ? "." : child, from: events)
            }
        case .sequenceStart where path.utf8.count <= Self.pathLimit:
            var index = 0
            while let element = next(of: events) {
                entries.append(Entry(path: "\(path)[\(index)]", line: element.line))
                read(element, at: "\(path)[\(index)]", from: events)
                index += 1
            }
        default: break
        }
    }

    /// Returns `nil` at the end of a collection or of the text, after an error, and at the limit.
    private mutating func next(of events: YAMLEventReader) -> YAMLEvent? {
        guard !hasEnded, entries.count < Self.entryLimit, let event = try? events.next() else {
            hasEnded = true
            return nil
        }
        switch event.kind {
        case .end, .streamEnd: return nil
        default: return event
        }
    }
}
