public import APICore

/// One document of a YAML stream.
public struct YAMLDocument: Sendable, Hashable {
    public var value: JSONValue
    /// The line of the document's first value, counted from 1.
    public var line: Int
    /// The first key that a mapping repeats. As in kubectl and Helm, the value that comes last counts.
    public var duplicateKey: YAMLError?

    /// Parses all documents of a stream.
    ///
    /// Values are read as Kubernetes' tools read them (sigs.k8s.io/yaml): YAML 1.1 with `yes` and `on` as booleans
    /// and `0644` as an octal number; keys become strings. Byte order marks are ignored.
    ///
    /// - Parameter plainScalar: Changes the text of a scalar without quotes before its type is resolved.
    /// - Throws: ``YAMLError`` with the line and the column, also if the text exceeds `limits`.
    public static func stream(
        parsing text: String, limits: YAMLLimits = YAMLLimits(), plainScalar: ((String) -> String)? = nil
    ) throws(YAMLError) -> [YAMLDocument] {
        guard text.utf8.count <= limits.bytes else {
            throw YAMLError("text of \(text.utf8.count) bytes is longer than \(limits.bytes)", line: 1, column: 1)
        }
        var composer = Composer(try YAMLEventReader(of: text), limits: limits, plainScalar: plainScalar)
        var documents: [YAMLDocument] = []
        while let document = try composer.next() { documents.append(document) }
        return documents
    }
}

extension JSONValue {
    /// Parses a text of one YAML document. A text without a document is `null`.
    ///
    /// - Parameter isStrict: Whether to refuse duplicate keys. Helm accepts them in the files of a chart.
    /// - Throws: ``YAMLError``, also if there is a second document that is not empty.
    public init(yaml text: String, limits: YAMLLimits = YAMLLimits(), isStrict: Bool = true) throws(YAMLError) {
        let documents = try YAMLDocument.stream(parsing: text, limits: limits).filter { !$0.value.isNull }
        if isStrict, let duplicate = documents.first?.duplicateKey { throw duplicate }
        if documents.count > 1 { throw YAMLError("expected one document", line: documents[1].line, column: 1) }
        self = documents.first?.value ?? .null
    }
}
