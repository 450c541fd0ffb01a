/// Reads `/etc/os-release` (os-release(5)).
public enum OSRelease {
    /// Returns `ID` and `VERSION_ID`, such as `debian-12`; `nil` if the text has neither.
    public static func name(in text: String) -> String? {
        let lines = text.split(separator: "\n")
        let parts = ["ID=", "VERSION_ID="].compactMap { (key: String) -> String? in
            guard let line = lines.first(where: { $0.hasPrefix(key) }) else { return nil }
            return String(line.dropFirst(key.count).prefix(30)).filter { $0 != "\"" && $0 != "'" }
        }
        return parts.isEmpty ? nil : parts.joined(separator: "-")
    }
}
