public import CorbelAPI
import Effects

/// The names and values that a browser has posted.
public struct FormFields: Sendable {
    private static let maxCount = 2000

    public private(set) var pairs: [(name: String, value: String)] = []

    public init(pairs: [(name: String, value: String)] = []) {
        for (name, value) in pairs { append(name, value) }
    }

    /// Reads a body of the type `application/x-www-form-urlencoded`.
    ///
    /// - Throws: `badRequest` if the body is not a form, or has too many fields.
    public init(_ body: [UInt8]) throws(StatusError) {
        let parts = body.split(separator: UInt8(ascii: "&"), maxSplits: Self.maxCount)
        guard parts.count <= Self.maxCount else {
            throw StatusError(.badRequest, "the form has more than \(Self.maxCount) fields")
        }
        for part in parts {
            guard let text = String(checking: part) else {
                throw StatusError(.badRequest, "the form is not valid UTF-8")
            }
            for (name, value) in try FormEncoding.decode(text) { append(name, value) }
        }
    }

    /// The first value of a field, as it was typed.
    public subscript(name: String) -> String? { pairs.first { $0.name == name }?.value }

    /// Browsers send every line break as CR LF, which would show up as a change of each line.
    private mutating func append(_ name: String, _ value: String) {
        pairs.append((name, String(repairing: value.utf8.filter { $0 != UInt8(ascii: "\r") })))
    }
}
