import APICore

extension String {
    /// Decodes a text file as kubectl and Helm do: as UTF-16 if it starts with that byte order mark, as the output of
    /// Windows PowerShell does, and otherwise as UTF-8. Returns `nil` if the bytes are not such a text.
    public init?(file bytes: [UInt8]) {
        var text = String(checking: bytes)
        let isBigEndian = bytes.starts(with: [0xFE, 0xFF])
        if isBigEndian || bytes.starts(with: [0xFF, 0xFE]), bytes.count.isMultiple(of: 2) {
            let (high, low) = isBigEndian ? (0, 1) : (1, 0)
            let units = stride(from: 0, to: bytes.count, by: 2).map { (start: Int) -> UInt16 in
                UInt16(bytes[start + high]) << 8 | UInt16(bytes[start + low])
            }
            text = String(validating: units, as: UTF16.self)?.streamSafe
        }
        guard let text else { return nil }
        self = text.withoutByteOrderMarks
    }

    /// The text without byte order marks at the start of its lines, where concatenated files have them.
    var withoutByteOrderMarks: String {
        let mark = "\u{FEFF}".utf8
        guard utf8.contains(0xEF) else { return self }
        let lines = utf8.split(separator: 0x0A, omittingEmptySubsequences: false)
        let stripped = lines.map { $0.dropFirst($0.starts(with: mark) ? mark.count : 0) }
        return String(repairing: Array(stripped.joined(separator: [0x0A])))
    }
}
