import CorbelAPI

/// Moves a Secret's `stringData` into its `data`, validates the entries of Secrets and ConfigMaps, and rejects
/// changes to immutable ones.
struct ConfigurationAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [Secret.groupKind, ConfigMap.groupKind]

    func admit(_ request: AdmissionRequest) throws -> Unstructured {
        var object = request.object
        // A field that is not an object stays as it is, for the schema to refuse.
        if let texts = object.json["stringData"]?.objectValue, let entries = (object.json["data"] ?? [:]).objectValue {
            if let key = texts.first(where: { $0.value.stringValue == nil && $0.value != .null })?.key {
                let problem = FieldError(.typeInvalid, "stringData[\(key)]", "must be a string: put it in quotes")
                throw StatusError.invalid(object.groupKind, object.name, [problem])
            }
            let data = entries.merging(texts) { _, _, text in
                .string(Base64.encode(Array((text.stringValue ?? "").utf8)))
            }
            object.json["data"] = data.isEmpty ? nil : .object(data)
            object.json["stringData"] = nil
        }
        object = withoutLineBreaks(object)
        let problems =
            entryProblems(of: object) + [encodingProblem(of: object), typeProblem(request)].compactMap { $0 }
            + duplicateKeys(of: object) + SecretTypeRules.problems(of: object)
        guard problems.isEmpty else { throw StatusError.invalid(object.groupKind, object.name, problems) }
        if let old = request.old, old.json["immutable"]?.boolValue == true {
            // Earlier releases stored line breaks.
            try check(object, isUnchangedFrom: withoutLineBreaks(old))
        }
        return object
    }

    /// The maximum size of all entries together, in bytes.
    private static let sizeLimit = 1 << 20

    /// Checks the keys and the total size. Entries become files, so their keys must be valid file names. Source:
    /// "ConfigMaps" of Kubernetes' documentation.
    private func entryProblems(of object: Unstructured) -> [FieldError] {
        var size = 0
        var problems: [FieldError] = []
        for field in ["data", "binaryData"] {
            for (key, value) in object.json[field]?.objectValue ?? [:] {
                let length = value.stringValue?.utf8.count ?? 0
                size += field == "data" && object.kind == "ConfigMap" ? length : length / 4 * 3
                guard problems.count < 100, !Self.isEntryKey(key) else { continue }
                problems.append(
                    .invalid(
                        "\(field)[\(key)]", .string(key),
                        "a valid config key must consist of alphanumeric characters, '-', '_' or '.', up to 253 of "
                            + "them, and not begin with '..'"))
            }
        }
        if size > Self.sizeLimit {
            problems.append(FieldError(.tooLong, "data", "may not be more than \(Self.sizeLimit) bytes"))
        }
        return problems
    }

    /// Returns up to a hundred keys that a ConfigMap has both as text and as binary data.
    private func duplicateKeys(of object: Unstructured) -> [FieldError] {
        let keys = (object.json["binaryData"]?.objectValue ?? [:]).map(\.key).filter { object.json["data", $0] != nil }
        return keys.prefix(100).map { .invalid("data[\($0)]", .string($0), "duplicate of key present in binaryData") }
    }

    private static func isEntryKey(_ key: String) -> Bool {
        guard (1...253).contains(key.utf8.count), key != ".", !key.hasPrefix("..") else { return false }
        return key.utf8.allSatisfy { byte in
            switch byte {
            case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
                UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "-"), UInt8(ascii: "_"), UInt8(ascii: "."):
                true
            default: false
            }
        }
    }

    private func typeProblem(_ request: AdmissionRequest) -> FieldError? {
        guard let old = request.old, request.object.kind == "Secret", old.json["type"] != request.object.json["type"]
        else { return nil }
        return .invalid("type", request.object.json["type"] ?? .null, "field is immutable")
    }

    /// Returns the name of the field whose entries are in base64.
    private func encodedField(of object: Unstructured) -> String { object.kind == "Secret" ? "data" : "binaryData" }

    /// Returns the object with its base64 normalized as in Kubernetes. Otherwise the copy of a Secret at a site would
    /// always differ from the original.
    private func withoutLineBreaks(_ object: Unstructured) -> Unstructured {
        let field = encodedField(of: object)
        guard let entries = object.json[field]?.objectValue else { return object }
        var result = object
        let encoded = entries.compactMapValues { _, value in
            value.stringValue.flatMap(Base64.decode).map { JSONValue.string(Base64.encode($0)) } ?? value
        }
        result.json[field] = .object(encoded)
        return result
    }

    private func encodingProblem(of object: Unstructured) -> FieldError? {
        let field = encodedField(of: object)
        return (object.json[field]?.objectValue ?? [:]).first { field in
            field.value.stringValue.map { Base64.decode($0) == nil } ?? false
        }.map { FieldError(.invalid, "\(field)[\($0.key)]", "must be base64") }
    }

    private func check(_ object: Unstructured, isUnchangedFrom old: Unstructured) throws {
        let immutableFields = ["data", "binaryData", "immutable"]
        let changed = immutableFields.filter { object.json[$0] != old.json[$0] }
        guard let field = changed.first else { return }
        throw StatusError.invalid(
            object.groupKind, object.name, [.forbidden(field, "field is immutable when `immutable` is set")])
    }
}
