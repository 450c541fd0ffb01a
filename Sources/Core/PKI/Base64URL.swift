import APICore

/// Base64 for URLs without padding (RFC 4648, section 5). Works on bytes, because requests contain such texts.
enum Base64URL {
    static func encode(_ bytes: [UInt8]) -> String {
        let standard = Base64.encode(bytes).utf8.prefix { $0 != UInt8(ascii: "=") }
        return String(repairing: standard.map(exchanged))
    }

    /// Returns the bytes of a text, or `nil` unless ``encode(_:)`` would return exactly this text. A token thus has a
    /// single form, without line breaks.
    static func decode(_ text: Substring) -> [UInt8]? {
        var standard = text.utf8.map(exchanged)
        while standard.count % 4 != 0 { standard.append(UInt8(ascii: "=")) }
        guard let bytes = Base64.decode(String(repairing: standard)), encode(bytes) == text else {
            return nil
        }
        return bytes
    }

    /// Exchanges the two characters in which the alphabets differ for their counterparts in the other one.
    private static func exchanged(_ byte: UInt8) -> UInt8 {
        switch byte {
        case UInt8(ascii: "+"): UInt8(ascii: "-")
        case UInt8(ascii: "-"): UInt8(ascii: "+")
        case UInt8(ascii: "/"): UInt8(ascii: "_")
        case UInt8(ascii: "_"): UInt8(ascii: "/")
        default: byte
        }
    }
}
