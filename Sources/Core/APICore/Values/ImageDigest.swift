/// The digest that identifies the content of an image: `sha256:` and 64 hexadecimal digits, at the end of its
/// reference (`registry.example/edge:2.1.0@sha256:…`; the OCI image specification's descriptor digest).
public enum ImageDigest {
    public static func isValid(_ text: String) -> Bool {
        text.utf8.count == 7 + 64 && text.hasPrefix("sha256:")
            && Array(text.utf8).dropFirst(7).allSatisfy {
                $0.isDigit || (UInt8(ascii: "a")...UInt8(ascii: "f")).contains($0)
            }
    }

    /// Returns the digest at the end of a reference; `nil` if there is none.
    public static func of(reference: String) -> String? {
        guard let at = reference.utf8.lastIndex(of: UInt8(ascii: "@")) else { return nil }
        let digest = String(reference[reference.utf8.index(after: at)...])
        return isValid(digest) ? digest : nil
    }
}
