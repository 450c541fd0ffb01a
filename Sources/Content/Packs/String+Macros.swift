import CorbelAPI

extension String {
    var containsMacro: Bool { !maskingMacros.utf8.elementsEqual(utf8) }

    /// The text with a word in place of each macro, since a macro without quotes is not YAML.
    var maskingMacros: String { replacingMacros { _ in "macro" } }

    /// Replaces the macros that start with a reference and end on the same line.
    func replacingMacros(with replacement: (String) -> String) -> String {
        let bytes = Array(utf8)
        var (result, copied) = ([UInt8](), 0)
        var opening: Int?
        for (index, byte) in bytes.enumerated() {
            if byte == UInt8(ascii: "\n") {
                opening = nil
            } else if let start = opening, bytes[index...].starts(with: "}}".utf8) {
                result += bytes[copied..<start]
                (copied, opening) = (index + 2, nil)
                result += replacement(String(repairing: bytes[start..<copied])).utf8
            } else if byte == UInt8(ascii: "{"), opening == nil, bytes[index...].starts(with: "{{".utf8) {
                let name = bytes[(index + 2)...].drop { " \t".utf8.contains($0) }
                if name.starts(with: ".spectro.".utf8) || name.starts(with: ".corbel.".utf8) { opening = index }
            }
        }
        return String(repairing: result + bytes[copied...])
    }
}
