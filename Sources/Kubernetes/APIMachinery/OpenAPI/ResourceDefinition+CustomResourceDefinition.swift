public import CorbelAPI

extension ResourceDefinition {
    /// The kind as a CustomResourceDefinition (`apiextensions.k8s.io/v1`) with this one version, without a status.
    ///
    /// Columns that count, compute, or combine several fields have no counterpart there and are omitted.
    public var customResourceDefinition: Unstructured {
        var object = Unstructured(json: [
            "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
            "metadata": ["name": .string("\(plural).\(group)")],
            "spec": [
                "group": .string(group), "scope": .string(scope.rawValue), "names": names, "versions": [versionEntry],
            ],
        ])
        object.labels = contractLabels
        return object
    }

    /// The labels by which Cluster API finds the version of a kind that implements its contract. Both its own
    /// kinds and those of providers have them. Source: "Provider contract", section "API version labels", of
    /// Cluster API's documentation.
    private var contractLabels: [String: String] {
        let isOfClusterAPI =
            [APIGroup.cluster, APIGroup.providers].contains(group) || group.hasSuffix("." + APIGroup.cluster)
        return isOfClusterAPI ? ["\(APIGroup.cluster)/v1beta2": version] : [:]
    }

    private var names: JSONValue {
        var names: JSONValue = [
            "kind": .string(kind), "listKind": .string(listKind), "plural": .string(plural),
            "singular": .string(singular),
        ]
        if !shortNames.isEmpty { names["shortNames"] = JSONValue(shortNames) }
        if !categories.isEmpty { names["categories"] = JSONValue(categories) }
        return names
    }

    private var versionEntry: JSONValue {
        var entry: JSONValue = [
            "name": .string(version), "served": true, "storage": true, "schema": ["openAPIV3Schema": structuralSchema],
        ]
        if hasStatus { entry["subresources", "status"] = [:] }
        entry["subresources", "scale"] = scale?.customResourceForm
        let columns = columns.compactMap(\.customResourceForm)
        if !columns.isEmpty { entry["additionalPrinterColumns"] = .array(columns) }
        if !selectableFields.isEmpty {
            entry["selectableFields"] = .array(selectableFields.map { ["jsonPath": .string(jsonPath($0))] })
        }
        return entry
    }

    /// The schema of the whole object. The server supplies the schema of the metadata.
    private var structuralSchema: JSONValue {
        var whole = objectSchema
        whole.properties["metadata"] = Schema(.object)
        if whole.description.isEmpty { whole.description = "The schema of \(kind)." }
        return whole.openAPI(.custom)
    }
}

extension ResourceDefinition.Scale {
    fileprivate var customResourceForm: JSONValue {
        var form: JSONValue = [
            "specReplicasPath": .string(jsonPath(specReplicas)),
            "statusReplicasPath": .string(jsonPath(statusReplicas)),
        ]
        form["labelSelectorPath"] = selector.map { .string(jsonPath($0)) }
        return form
    }
}

extension ResourceDefinition.PrinterColumn {
    fileprivate var customResourceForm: JSONValue? {
        let path: String
        switch source {
        case .field(let field): path = jsonPath(field)
        case .condition(let type): path = ".status.conditions[?(@.type==\"\(type)\")].status"
        case .firstOf(let fields, _):
            guard let field = fields.first else { return nil }
            path = jsonPath(field)
        case .clusterHealth: path = ".status.health.level"
        case .count, .ratio, .seconds, .trueConditions, .joined, .subjects, .name, .reference, .ageOfFirst, .texts,
            .hostState, .hostSystem, .readyHosts:
            return nil
        }
        var form: JSONValue = ["name": .string(name), "type": .string(type), "jsonPath": .string(path)]
        // kube-apiserver drops a priority of 0, and the stored definition would never equal this one.
        if priority != 0 { form["priority"] = JSONValue(priority) }
        if !description.isEmpty { form["description"] = .string(description) }
        return form
    }
}

/// Returns the simple JSON path of a field. Dots within a key are escaped with a backslash.
private func jsonPath(_ path: [String]) -> String {
    path.map { "." + $0.split(separator: ".", omittingEmptySubsequences: false).joined(separator: "\\.") }.joined()
}
