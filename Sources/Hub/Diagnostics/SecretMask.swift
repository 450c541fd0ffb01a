import CorbelAPI

/// Hides the values of Secrets wherever a text quotes them: as they are, in Base64, escaped for JSON, or line by line.
struct SecretMask: Sendable {
    /// Shorter values, such as a user's name or a port, would also hide what is not secret.
    private static let minimumLength = UInt64.bitWidth / 8

    /// The texts to hide by their first bytes, so that masking takes one pass however many there are.
    private var texts: [UInt64: Set<[UInt8]>] = [:]

    init(_ secrets: [Secret] = []) {
        for encoded in secrets.flatMap(\.encodedData.values) {
            guard let value = Base64.decode(encoded), value.count >= Self.minimumLength else { continue }
            let text = String(repairing: value)
            let escaped = JSONValue.string(text).encodedText.dropFirst().dropLast()
            let lines = text.split(whereSeparator: \.isNewline).map { $0.drop(while: \.isWhitespace) }
            for form in [value, Array(encoded.utf8), Array(escaped.utf8)] + lines.map({ Array($0.utf8) })
            where form.count >= Self.minimumLength {
                texts[Self.key(of: form[...]), default: []].insert(form)
            }
        }
    }

    func mask(_ text: String) -> String {
        let bytes = Array(text.utf8)
        var masked: [UInt8] = []
        // Values may overlap, so the search continues within a match.
        var hiddenUntil = 0
        for index in bytes.indices {
            let rest = bytes[index...]
            if let length = texts[Self.key(of: rest)]?.filter({ rest.starts(with: $0) }).map(\.count).max() {
                if index >= hiddenUntil { masked += "***".utf8 }
                hiddenUntil = max(hiddenUntil, index + length)
            }
            if index >= hiddenUntil { masked.append(bytes[index]) }
        }
        return String(repairing: masked)
    }

    private static func key(of bytes: ArraySlice<UInt8>) -> UInt64 {
        bytes.count < minimumLength ? 0 : bytes.withUnsafeBytes { $0.loadUnaligned(as: UInt64.self) }
    }
}
