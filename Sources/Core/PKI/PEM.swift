import APICore
import SwiftASN1

/// Text in the format of RFC 7468: a key, a certificate or a signing request between two lines of dashes.
///
/// The text is not parsed until something is read from it.
public struct PEM: Sendable, Hashable {
    /// The maximum length of a text. Longer ones are refused before they are parsed.
    static let maximumBytes = 64 * 1024

    public var text: String

    public init(text: String) { self.text = text }

    /// Creates a text from the content of a file.
    public init(bytes: [UInt8]) { text = String(repairing: bytes) }

    /// The values in the text, each as a text of its own. Whatever is between them is left out.
    public var blocks: [PEM] {
        text.matches(of: /-----BEGIN [A-Z ]+-----[^-]+-----END [A-Z ]+-----/).map { PEM(text: $0.output + "\n") }
    }

    /// The content to write to a file.
    public var bytes: [UInt8] { Array(text.utf8) }
}

extension PEM {
    /// Writes a value. `name` describes it in the error.
    init(_ name: String, _ document: @autoclosure () throws -> PEMDocument) throws(StatusError) {
        let document = try StatusError.mapping("cannot write \(name)", to: .internalError) { try document() }
        text = document.pemString + "\n"
    }

    /// Returns the only value in the text. `name` describes it in the error.
    func parse<Value>(_ name: String, _ body: (PEMDocument) throws -> Value) throws(StatusError) -> Value {
        guard text.utf8.count <= Self.maximumBytes else {
            let count = text.utf8.count
            throw StatusError(.badRequest, "\(name) has \(count) bytes, at most \(Self.maximumBytes) are allowed")
        }
        return try StatusError.mapping("\(name) cannot be read") { try body(PEMDocument(pemString: text)) }
    }

    /// Whether the text is exactly this document in canonical form, apart from blank lines. Lines may end as they
    /// do on Windows.
    func holdsOnly(_ document: PEMDocument) -> Bool {
        let lines = text.utf8.split(separator: UInt8(ascii: "\n"))
            .filter { line in line.contains { $0 > UInt8(ascii: " ") } }
            .map { Array($0.last == UInt8(ascii: "\r") ? $0.dropLast() : $0) }
        return lines == document.pemString.utf8.split(separator: UInt8(ascii: "\n")).map { Array($0) }
    }
}

extension StatusError {
    /// Converts errors of the cryptographic libraries to "`what`: reason".
    static func mapping<Value>(
        _ what: String, to reason: Reason = .badRequest, _ body: () throws -> Value
    ) throws(StatusError) -> Value {
        do {
            return try body()
        } catch let error as StatusError {
            throw error
        } catch {
            throw StatusError(reason, "\(what): \(plain(error))")
        }
    }

    /// Removes the location in the libraries' sources at the end of their descriptions.
    private static func plain(_ error: any Error) -> String {
        "\(error)".replacing(/\ \S+\.swift:\d+$/, with: "")
    }
}
