import CYaml

/// One event of a YAML stream, and where it starts in the text.
struct YAMLEvent {
    enum Kind {
        case scalar(String, tag: String, isPlain: Bool)
        case alias(String)
        case sequenceStart
        case mappingStart
        /// The end of a sequence or a mapping.
        case end
        /// The start of the stream, or the start or end of a document.
        case boundary
        case streamEnd
    }

    var kind: Kind
    var anchor: String?
    var line: Int
    var column: Int

    func error(_ message: String) -> YAMLError { YAMLError(message, line: line, column: column) }
}

/// Reads the events of a YAML text with libyaml.
///
/// Yams' own parser composes nodes, and hashes every key of a mapping with all that it contains. Keys that contain
/// keys, or aliases of aliases, would keep it busy for minutes. libyaml takes linear time within these limits.
final class YAMLEventReader {
    /// libyaml compares each `%TAG` directive of a document with all before it.
    private static let tagDirectiveLimit = 100
    /// libyaml copies the prefix of a `%TAG` directive into each tag that uses it.
    private static let tagLengthLimit = 256
    /// libyaml visits all open collections for each token.
    private static let depthLimit = 256

    private var depth = 0

    // libyaml keeps pointers to both, so neither may move.
    private let parser = UnsafeMutablePointer<yaml_parser_t>.allocate(capacity: 1)
    private let text: UnsafeMutableBufferPointer<UInt8>

    init(of text: String) throws(YAMLError) {
        let text = text.withoutByteOrderMarks
        self.text = .allocate(capacity: text.utf8.count)
        _ = self.text.initialize(from: text.utf8)
        yaml_parser_initialize(parser)
        yaml_parser_set_encoding(parser, YAML_UTF8_ENCODING)
        yaml_parser_set_input_string(parser, self.text.baseAddress, self.text.count)
        guard tagDirectives <= Self.tagDirectiveLimit else {
            throw YAMLError("more than \(Self.tagDirectiveLimit) %TAG directives", line: 1, column: 1)
        }
    }

    deinit {
        yaml_parser_delete(parser)
        parser.deallocate()
        text.deallocate()
    }

    /// Returns the next event. The last one is the end of the stream.
    func next() throws(YAMLError) -> YAMLEvent {
        var event = yaml_event_t()
        guard yaml_parser_parse(parser, &event) == 1 else { throw error }
        defer { yaml_event_delete(&event) }
        let result = YAMLEvent(event)
        var tag = ""
        switch result.kind {
        case .scalar(_, let own, _): tag = own
        case .sequenceStart: (tag, depth) = (YAMLEvent.text(event.data.sequence_start.tag) ?? "", depth + 1)
        case .mappingStart: (tag, depth) = (YAMLEvent.text(event.data.mapping_start.tag) ?? "", depth + 1)
        case .end: depth -= 1
        case .alias, .boundary, .streamEnd: break
        }
        guard depth <= Self.depthLimit else { throw result.error("nesting deeper than \(Self.depthLimit)") }
        guard tag.utf8.count <= Self.tagLengthLimit else {
            throw result.error("a tag must have at most \(Self.tagLengthLimit) bytes")
        }
        return result
    }

    /// The number of `%TAG` in the text, wherever they are.
    private var tagDirectives: Int {
        var count = 0
        var rest = text[...]
        while let sign = rest.firstIndex(of: UInt8(ascii: "%")) {
            rest = rest[(sign + 1)...]
            if rest.starts(with: "TAG".utf8) { count += 1 }
        }
        return count
    }

    /// The error that the parser has stopped at.
    private var error: YAMLError {
        let state = parser.pointee
        let message = [state.problem, state.context].compactMap { $0.map { String(cString: $0) } }
            .joined(separator: " ")
        guard state.error == YAML_READER_ERROR else {
            return YAMLError(message, line: state.problem_mark.line + 1, column: state.problem_mark.column + 1)
        }
        // The text is read ahead of the parser, so this error has only an offset.
        let lines = text.prefix(state.problem_offset).split(
            separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        let column = lines.last.map { String(decoding: $0, as: UTF8.self).unicodeScalars.count } ?? 0
        return YAMLError(message, line: lines.count, column: column + 1)
    }
}

extension YAMLEvent {
    fileprivate init(_ event: yaml_event_t) {
        line = event.start_mark.line + 1
        column = event.start_mark.column + 1
        switch event.type {
        case YAML_SCALAR_EVENT:
            let scalar = event.data.scalar
            let bytes = UnsafeBufferPointer(start: scalar.value, count: scalar.length)
            kind = .scalar(
                String(decoding: bytes, as: UTF8.self), tag: Self.text(scalar.tag) ?? "",
                isPlain: scalar.style == YAML_PLAIN_SCALAR_STYLE)
            anchor = Self.text(scalar.anchor)
        case YAML_ALIAS_EVENT: kind = .alias(Self.text(event.data.alias.anchor) ?? "")
        case YAML_SEQUENCE_START_EVENT:
            kind = .sequenceStart
            anchor = Self.text(event.data.sequence_start.anchor)
        case YAML_MAPPING_START_EVENT:
            kind = .mappingStart
            anchor = Self.text(event.data.mapping_start.anchor)
        case YAML_SEQUENCE_END_EVENT, YAML_MAPPING_END_EVENT: kind = .end
        case YAML_STREAM_START_EVENT, YAML_DOCUMENT_START_EVENT, YAML_DOCUMENT_END_EVENT: kind = .boundary
        default: kind = .streamEnd
        }
    }

    fileprivate static func text(_ pointer: UnsafeMutablePointer<UInt8>?) -> String? {
        pointer.map { String(cString: $0) }
    }
}
