public import CorbelAPI

/// The rules as a ValidatingAdmissionPolicy. Unlike the rules in a CustomResourceDefinition, a policy knows who
/// writes, and also works with Cluster API's own definitions.
extension EditRules {
    /// Returns the policy and its binding.
    ///
    /// - Parameter controllers: The user as whom the site's controllers write.
    public func admissionPolicy(exempting controllers: String) -> [Unstructured] {
        let policy: JSONValue = [
            // An error in an expression must not stop the controllers.
            "failurePolicy": "Ignore", "matchConstraints": ["resourceRules": .array(Self.kinds.map(Self.rule))],
            "matchConditions": Self.named(conditions(exempting: controllers)), "variables": Self.named(variables),
            "validations": validations,
        ]
        return Unstructured.admissionPolicy("corbel.\(cluster.hubNamespace).\(cluster.name)", spec: policy)
    }

    private static func rule(for kind: ResourceDefinition) -> JSONValue {
        [
            "apiGroups": [.string(kind.groupKind.group)], "apiVersions": ["*"], "operations": ["CREATE", "UPDATE"],
            "resources": JSONValue([kind.plural] + (kind.scale == nil ? [] : ["\(kind.plural)/scale"])),
        ]
    }

    private func conditions(exempting controllers: String) -> KeyValuePairs<String, String> {
        [
            // kubectl on a control-plane host has the controllers' credentials.
            "is-user": """
            request.userInfo.username != \(Self.literal(controllers))
            || request.?options.?fieldManager.orValue("").startsWith("kubectl")
            """,
            "is-in-namespace": "request.namespace == \(Self.literal(cluster.namespace))",
            // A Scale has no labels.
            "is-of-cluster": """
            object.kind == "Scale" ? request.name in \(JSONValue(cluster.pools.map(objectName)).encodedText)
            : [object, oldObject].exists(o, o != null
              && o.metadata.?labels[?"\(WellKnown.clusterName)"].orValue("") == \(Self.literal(cluster.name)))
            """,
        ]
    }

    private var variables: KeyValuePairs<String, String> {
        var editable: JSONValue = [:]
        for (plural, keys) in Self.editable.sorted(by: { $0.key < $1.key }) { editable[plural] = JSONValue(keys) }
        return [
            "new": "object.?spec.orValue({})",
            "old": "oldObject == null ? {} : oldObject.?spec.orValue({})",
            "editable": """
            \(editable.encodedText)[?request.resource.resource].orValue([])
            + (request.resource.resource + "/" + request.name in \(JSONValue(scalable).encodedText)
              ? ["\(Self.replicas)"] : [])
            """,
            "refused": """
            (variables.new.filter(k, !(k in variables.old) || variables.old[k] != variables.new[k])
              + variables.old.filter(k, !(k in variables.new))).filter(k, !(k in variables.editable))
            """,
        ]
    }

    /// The API server reports the first validation that fails.
    private var validations: JSONValue {
        let message = #""spec." + string(variables.refused[0]) + "# + Self.literal(": \(editMessage)")
        return [
            ["expression": "oldObject != null", "message": .string(creationMessage)],
            [
                "expression": .string("!(\(Self.literal(Self.replicas)) in variables.refused)"),
                "message": .string("spec.replicas: \(replicasMessage)"),
            ],
            ["expression": "size(variables.refused) == 0", "messageExpression": .string(message)],
        ]
    }

    private static func named(_ expressions: KeyValuePairs<String, String>) -> JSONValue {
        .array(expressions.map { ["name": .string($0.key), "expression": .string($0.value)] })
    }

    /// JSON's literals are also those of CEL.
    private static func literal(_ text: String) -> String { JSONValue.string(text).encodedText }
}

extension Unstructured {
    /// Returns a ValidatingAdmissionPolicy, and the binding that enforces it.
    public static func admissionPolicy(_ name: String, spec: JSONValue) -> [Unstructured] {
        let binding: JSONValue = ["policyName": .string(name), "validationActions": ["Deny"]]
        return [("ValidatingAdmissionPolicy", spec), ("ValidatingAdmissionPolicyBinding", binding)].map {
            Unstructured(json: [
                "apiVersion": "admissionregistration.k8s.io/v1", "kind": .string($0.0),
                "metadata": ["name": .string(name)], "spec": $0.1,
            ])
        }
    }
}
