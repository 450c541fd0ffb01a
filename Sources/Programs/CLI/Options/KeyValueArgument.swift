import ArgumentParser

/// `KEY=VALUE`.
struct KeyValueArgument: Sendable {
    let key: String
    let value: String

    init(_ text: String) throws {
        guard let sign = text.firstIndex(of: "="), sign != text.startIndex else {
            throw ValidationError("must be KEY=VALUE")
        }
        (key, value) = (String(text[..<sign]), String(text[sign...].dropFirst()))
    }
}

extension [KeyValueArgument] {
    /// The last value of each key.
    var dictionary: [String: String] { Dictionary(map { ($0.key, $0.value) }) { $1 } }
}
