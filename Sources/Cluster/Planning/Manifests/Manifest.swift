public import CorbelAPI
import Reports
import YAML

/// An object from a file, with its location for error messages.
public struct Manifest: Sendable, Hashable {
    /// The maximum size of a file of manifests, in bytes.
    public static let fileLimit = 16 << 20

    public var object: Unstructured
    public var file: String
    /// The line, counted from 1; 0 if the text is JSON.
    var line: Int
    /// The object's position in the file, counted from 1.
    var position: Int

    public init(object: Unstructured, file: String, line: Int, position: Int) {
        self.object = object
        self.file = file
        self.line = line
        self.position = position
    }

    /// For example, `site.yaml:12 (object 2, EdgeCluster site)`.
    public var location: String {
        let title = [object.kind, object.name].filter { !$0.isEmpty }.joined(separator: " ")
        return "\(file)\(line > 0 ? ":\(line)" : "") (object \(position)\(title.isEmpty ? "" : ", \(title)"))"
    }
}

extension Manifest {
    /// Parses YAML documents or a sequence of JSON objects. A `List` is replaced by its items.
    ///
    /// - Parameter isStrict: Whether to refuse duplicate keys in YAML, `{}`, and `generateName` in place of a name.
    ///   The manifests of other projects may have them.
    /// - Throws: `UserFacingError` that names the file, the line and the object.
    public static func parse(_ text: String, file: String, isStrict: Bool = true) throws -> [Manifest] {
        var manifests: [Manifest] = []
        for (value, line) in try documents(of: text, file: file, isStrict: isStrict) {
            // Helm prints these lines before the manifests of a chart that it has pulled from an OCI registry.
            if value.objectValue?.keys == ["Digest", "Pulled"] { continue }
            for object in value.listedObjects where isStrict || object != [:] {
                let manifest = Manifest(
                    object: Unstructured(json: object), file: file, line: line, position: manifests.count + 1)
                try manifest.validate(needsName: isStrict || object["metadata", "generateName"]?.stringValue == nil)
                manifests.append(manifest)
            }
        }
        return manifests
    }

    private static func documents(of text: String, file: String, isStrict: Bool) throws -> [(JSONValue, line: Int)] {
        do {
            if text.first(where: { !$0.isWhitespace }) == "{" {
                if file.hasSuffix(".json") { return try jsonValues(in: text).map { ($0, 0) } }
                // YAML's flow style starts like JSON.
                if let values = try? jsonValues(in: text) { return values.map { ($0, 0) } }
            }
            let documents = try YAMLDocument.stream(parsing: text, limits: limits)
            if isStrict, let duplicate = documents.compactMap(\.duplicateKey).first { throw duplicate }
            return documents.map { ($0.value, $0.line) }
        } catch let error as YAMLError {
            let lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
            let hasTemplate = lines.dropFirst(error.line - 1).first?.contains("{{") == true
            throw UserFacingError(
                "\(file):\(error.line):\(error.column): \(error.message)",
                hint: hasTemplate ? templateHint : syntaxHint)
        } catch let error as JSONError {
            let before = text.utf8.prefix(error.offset).split(separator: 0x0A, omittingEmptySubsequences: false)
            let column = (before.last?.count ?? 0) + 1
            throw UserFacingError("\(file):\(max(before.count, 1)):\(column): \(error.message)", hint: syntaxHint)
        }
    }

    /// Parses JSON objects that follow each other, as `jq` prints them.
    private static func jsonValues(in text: String) throws -> [JSONValue] {
        var values: [JSONValue] = []
        let bytes = Array(text.utf8)
        var (start, depth, isInString, isEscaped) = (0, 0, false, false)
        for (index, byte) in bytes.enumerated() {
            if byte == UInt8(ascii: "\""), !isEscaped { isInString.toggle() }
            isEscaped = byte == UInt8(ascii: "\\") && !isEscaped
            guard !isInString, byte == UInt8(ascii: "{") || byte == UInt8(ascii: "}") else { continue }
            depth += byte == UInt8(ascii: "{") ? 1 : -1
            guard depth == 0 else { continue }
            values.append(try jsonValue(bytes[start...index]))
            start = index + 1
        }
        return bytes[start...].allSatisfy { $0 <= 0x20 } ? values : values + [try jsonValue(bytes[start...])]
    }

    private static func jsonValue(_ bytes: ArraySlice<UInt8>) throws -> JSONValue {
        do {
            return try JSONValue(parsing: bytes)
        } catch var error as JSONError {
            error.offset += bytes.startIndex
            throw error
        }
    }

    /// Higher than the default limits, because the CRDs of some operators take several megabytes.
    private static let limits = YAMLLimits(bytes: fileLimit, values: 1_000_000)

    private static let syntaxHint = "correct the syntax; nothing was applied"
    private static let templateHint =
        "quote macros, and render other templates first, for example with `helm template`"

    private func validate(needsName: Bool) throws {
        guard object.json.objectValue != nil else {
            throw failure("must be an object, not \(object.json.typeName)")
        }
        guard let version = object.json["apiVersion"]?.stringValue, GroupVersion(apiVersion: version) != nil else {
            throw failure("apiVersion: is required, such as corbel.dev/v1alpha1")
        }
        guard !object.kind.isEmpty else { throw failure("kind: is required, such as EdgeCluster") }
        if needsName, object.name.isEmpty { throw failure("metadata.name: is required") }
    }

    private func failure(_ problem: String) -> UserFacingError {
        UserFacingError("\(location): \(problem)", hint: "correct the object; nothing was applied")
    }
}
