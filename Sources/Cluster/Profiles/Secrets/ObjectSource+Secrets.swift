import CorbelAPI
import Revisions

extension ObjectSource {
    /// The forms in which sensitive values may appear in objects and messages, the longest first.
    var sensitiveForms: [String] {
        let forms = sensitiveTexts.flatMap { text -> [String] in
            let escaped = String(JSONValue.string(text).encodedText.dropFirst().dropLast())
            return [text, text.base64Encoded, escaped] + text.split(separator: "\n").map(String.init)
        }
        return Set(forms).filter { !$0.isEmpty }.sorted { ($1.utf8.count, $0) < ($0.utf8.count, $1) }
    }

    /// Returns the paths of what an object derives from sensitive variables.
    func sensitivePaths(at index: Int) -> [ValuePath] {
        guard !sensitiveTexts.isEmpty else { return [] }
        let tree = objects[index].json
        let counterpart = altered?.count == objects.count ? altered?[index].json : nil
        return tree.paths(differingFrom: counterpart ?? .null).flatMap { path -> [ValuePath] in
            guard let part = tree[at: path], !part.isScalar else { return [path] }
            if let names = part.objectValue?.keys, counterpart?[at: path]?.objectValue?.count == names.count {
                return [path]
            }
            // There is nothing to compare with, so this looks for the values themselves and for checksums.
            let forms = sensitiveForms
            return part.paths { text in
                let decoded = text.base64Decoded ?? ""
                return forms.contains { text.contains($0) || decoded.contains($0) }
                    || (text.utf8.count == 64 && text.allSatisfy(\.isHexDigit))
            }.map { ValuePath(path.components + $0.components) }
        }
    }
}

extension String {
    /// Whether the string contains a ``SecretPlaceholder``.
    var hasPlaceholder: Bool { !SecretPlaceholder.variables(in: .string(self)).isEmpty }
}
