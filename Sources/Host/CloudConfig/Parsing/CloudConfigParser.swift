import CorbelAPI

/// Turns the keys of a cloud-config document into actions, and collects errors and warnings. Warnings never repeat a
/// value.
struct CloudConfigParser {
    /// Whether the document is stored as a secret.
    let isSecret: Bool
    var errors: [FieldError] = []
    private(set) var warnings: [String] = []

    init(isSecret: Bool) { self.isSecret = isSecret }

    mutating func warn(_ field: FieldReader, _ message: String) { warnings.append("\(field.path): \(message)") }

    mutating func refuse(_ field: FieldReader, _ detail: String) {
        errors.append(.invalid(field.path, field.json, detail))
    }

    /// Refuses a field whose value may be long or secret.
    mutating func refuseWithoutValue(_ field: FieldReader, _ detail: String) {
        errors.append(FieldError(.invalid, field.path, detail))
    }

    /// Refuses, or warns about, every key of an object that is not supported.
    mutating func checkKeys(
        of item: FieldReader, _ supported: [String], unsupported: (String) -> UnsupportedKey? = { _ in nil }
    ) {
        for (key, field) in item.fields(&errors) where !supported.contains(key) {
            guard let known = unsupported(key) else {
                errors.append(field.unknownKey(key, supported: supported))
                continue
            }
            if known.isRefused {
                errors.append(.forbidden(field.path, known.reason))
            } else {
                warn(field, "has no effect: \(known.reason)")
            }
        }
    }

    mutating func required(_ key: String, of item: FieldReader) -> FieldReader? {
        if item.child(key) == nil { errors.append(.required("\(item.path).\(key)")) }
        return item.child(key)
    }

    /// Returns a string, a number or a flag as one line of text.
    mutating func line(_ field: FieldReader?) -> String? {
        guard let field else { return nil }
        let isScalar = field.json.arrayValue == nil && field.json.objectValue == nil
        let text = field.json.isNull ? "" : field.json.stringValue ?? field.json.encodedText
        if isScalar, !text.contains(where: \.isNewline) { return text }
        refuseWithoutValue(field, "must be one line of text")
        return nil
    }

    mutating func lines(_ field: FieldReader?) -> [String] { (field?.items(&errors) ?? []).compactMap { line($0) } }

    /// Returns a line that matches a pattern as a whole.
    mutating func line(_ field: FieldReader?, like pattern: Regex<Substring>, _ wanted: String) -> String? {
        guard let field, let text = line(field) else { return nil }
        if text.wholeMatch(of: pattern) != nil { return text }
        refuse(field, "must be \(wanted)")
        return nil
    }

    /// Returns the entries of an object whose keys are names and whose values are lines.
    mutating func settings(_ field: FieldReader) -> [(key: String, value: String)] {
        field.fields(&errors).compactMap { key, value in
            guard key.wholeMatch(of: /[A-Za-z_][-A-Za-z0-9_.\/]*/) != nil else {
                refuseWithoutValue(value, "the key must be a name of letters, digits, `_`, `-` and `.`")
                return nil
            }
            return line(value).map { (key, $0) }
        }
    }

    /// Returns a text in which hosts expand yip's templates.
    mutating func template(_ field: FieldReader) -> StageText? {
        guard let text = field.text(&errors) else { return nil }
        guard let template = StageText(template: text) else {
            refuseWithoutValue(field, "\(StageText.supported); content with `encoding: b64` is not expanded")
            return nil
        }
        if template.hasOtherTemplates {
            warn(field, "`{{ … }}` stays as it is unless it uses a value of yip, or is a macro in a profile")
        }
        return template
    }
}
