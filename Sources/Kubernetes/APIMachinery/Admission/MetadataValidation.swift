import CorbelAPI

/// The rules for `metadata` that a schema cannot express.
///
/// Source: `metav1.ObjectMeta` and "Object Names and IDs" of Kubernetes' documentation.
struct MetadataValidation {
    /// The maximum number of bytes in the keys and values of all annotations together.
    static let annotationBytesLimit = 256 << 10

    let definition: ResourceDefinition
    let metadata: JSONValue

    /// Returns the errors in metadata whose fields have the right types. The schema reports wrong types.
    func errors() -> [FieldError] {
        nameErrors + namespaceErrors + labelErrors + annotationErrors + finalizerErrors + ownerErrors
    }

    private var nameErrors: [FieldError] {
        var errors: [FieldError] = []
        let prefix = metadata["generateName"]?.stringValue ?? ""
        if !prefix.isEmpty, let problem = nameProblem(prefix.maskingTrailingDash) {
            errors.append(.invalid("metadata.generateName", .string(prefix), problem))
        }
        guard let name = metadata["name"]?.stringValue, !name.isEmpty else {
            return errors + [.required("metadata.name", "name or generateName is required")]
        }
        if let problem = nameProblem(name) { errors.append(.invalid("metadata.name", .string(name), problem)) }
        return errors
    }

    private func nameProblem(_ name: String) -> String? {
        if definition.allowsPathSegmentNames { return NameSyntax.pathSegmentProblem(name) }
        // The name of a namespace is a label in the DNS names that Kubernetes creates.
        let isNamespace = definition.groupKind == Namespace.groupKind
        return isNamespace ? NameSyntax.labelProblem(name) : NameSyntax.subdomainProblem(name)
    }

    private var namespaceErrors: [FieldError] {
        let namespace = metadata["namespace"]?.stringValue ?? ""
        switch (definition.isNamespaced, namespace.isEmpty) {
        case (true, true): return [.required("metadata.namespace")]
        case (false, false): return [.forbidden("metadata.namespace", "not allowed on this type")]
        case (false, true): return []
        case (true, false):
            guard let problem = NameSyntax.labelProblem(namespace) else { return [] }
            return [.invalid("metadata.namespace", .string(namespace), problem)]
        }
    }

    private var labelErrors: [FieldError] { LabelSyntax.problems(of: metadata["labels"], at: "metadata.labels") }

    private var annotationErrors: [FieldError] {
        let annotations = metadata["annotations"]?.objectValue ?? [:]
        // The prefix of an annotation's key may contain capitals, unlike that of a label's key.
        let problems = annotations.lazy.compactMap { key, _ in
            NameSyntax.qualifiedNameProblem(key.lowercased()).map {
                FieldError.invalid("metadata.annotations", .string(key), $0)
            }
        }
        var errors = Array(problems.prefix(Schema.problemLimit))
        let bytes = annotations.reduce(0) { $0 + $1.key.utf8.count + ($1.value.stringValue?.utf8.count ?? 0) }
        if bytes > Self.annotationBytesLimit {
            errors.append(
                FieldError(
                    .tooLong, "metadata.annotations",
                    "may not be more than \(Self.annotationBytesLimit) bytes, has \(bytes)"))
        }
        return errors
    }

    private var finalizerErrors: [FieldError] {
        guard let finalizers = metadata["finalizers"]?.stringList, !finalizers.isEmpty else { return [] }
        let problems = finalizers.enumerated().lazy.compactMap { index, finalizer in
            NameSyntax.qualifiedNameProblem(finalizer).map {
                FieldError.invalid("metadata.finalizers[\(index)]", .string(finalizer), $0)
            }
        }
        var errors = Array(problems.prefix(Schema.problemLimit))
        if Set(finalizers).isSuperset(of: PropagationPolicy.allFinalizers) {
            errors.append(
                .invalid(
                    "metadata.finalizers", JSONValue(finalizers), "orphan and foregroundDeletion are mutually exclusive"
                ))
        }
        return errors
    }

    private var ownerErrors: [FieldError] {
        let owners = metadata["ownerReferences"]?.arrayValue ?? []
        let problems = owners.enumerated().lazy.flatMap { index, owner in
            Self.errors(ofOwner: owner, at: "metadata.ownerReferences[\(index)]")
        }
        var errors = Array(problems.prefix(Schema.problemLimit))
        let controllers = owners.filter { $0["controller"] == true }
        if controllers.count > 1 {
            let names = controllers.compactMap { $0["name"]?.stringValue }
            errors.append(
                .invalid(
                    "metadata.ownerReferences", JSONValue(names), "only one reference can have controller set to true"))
        }
        return errors
    }

    /// Returns errors for empty fields. The schema reports missing ones.
    private static func errors(ofOwner owner: JSONValue, at path: String) -> [FieldError] {
        var errors = ["apiVersion", "kind", "name", "uid"].filter { owner[$0]?.stringValue == "" }.map {
            FieldError.required("\(path).\($0)", "must not be empty")
        }
        if let version = owner["apiVersion"]?.stringValue, !version.isEmpty, GroupVersion(apiVersion: version) == nil {
            errors.append(.invalid("\(path).apiVersion", .string(version), "must be version or group/version"))
        }
        return errors
    }
}

extension String {
    /// The prefix with a letter in place of a trailing dash, since a suffix follows it.
    fileprivate var maskingTrailingDash: String { hasSuffix("-") && utf8.count > 1 ? dropLast() + "a" : self }
}
