import APIMachinery
import CorbelAPI

/// The fields of a live object that layers have set, as a tree in the format of `metadata.managedFields`. The tree also
/// tells which lists have keys and which values are atomic, so no schema is needed.
struct OwnedFields {
    private let own: JSONValue
    /// The same part of the trees of other managers.
    private let others: [JSONValue]

    /// Returns `nil` if no layer has set a field.
    init?(of live: Unstructured) {
        let managers = live.json["metadata", "managedFields"]?.arrayValue ?? []
        guard let own = managers.first(where: Self.isOwn)?["fieldsV1"], own != [:] else { return nil }
        self.init(own, others: managers.filter { !Self.isOwn($0) }.compactMap { $0["fieldsV1"] })
    }

    private init(_ own: JSONValue, others: [JSONValue]) {
        self.own = own
        self.others = others
    }

    /// Returns the `managedFields` with which an update makes the layers give up all fields.
    static func managersWithoutLayers(of live: Unstructured) -> JSONValue {
        let others = (live.json["metadata", "managedFields"]?.arrayValue ?? []).filter { !isOwn($0) }
        // An API server ignores an empty list, and clears the list for one empty entry.
        return .array(others.isEmpty ? [[:]] : others)
    }

    /// Returns `live` with the earlier values of these fields; `nil` if nothing is left.
    func restoring(_ live: JSONValue?, to earlier: JSONValue?) -> JSONValue? {
        let children = self.children
        // What a layer has added goes as a whole, with the defaults that the server has put into it.
        guard var result = live, !children.isEmpty, earlier != nil || !others.isEmpty else { return earlier }
        for (step, fields) in children {
            let before = earlier?[step: step]
            let isAddedElement = before == nil && result.arrayValue != nil
            result[step: step] = isAddedElement ? .none : fields.restoring(result[step: step], to: before)
        }
        return earlier == nil && (result == [:] || result == []) ? .none : .some(result)
    }

    /// Returns `manifest` with the earlier values of those of these fields that it lacks.
    func completing(_ manifest: JSONValue?, from earlier: JSONValue?) -> JSONValue? {
        guard let earlier else { return manifest }
        let children = self.children
        if children.isEmpty { return manifest ?? earlier }
        let empty: JSONValue = earlier.arrayValue == nil ? [:] : []
        var result = manifest ?? empty
        for (step, fields) in children where !step.hasAlternative(in: manifest) {
            if let value = fields.completing(result[step: step], from: earlier[step: step]) {
                result[step: step] = value
            }
        }
        return result == empty ? manifest : result
    }

    private var children: [(PathElement, OwnedFields)] {
        (own.objectValue ?? [:]).compactMap { name, tree -> (PathElement, OwnedFields)? in
            guard let step = PathElement(encoded: name) else { return nil }
            return (step, OwnedFields(tree, others: others.compactMap { $0[name] }))
        }
    }

    private static func isOwn(_ manager: JSONValue) -> Bool {
        manager["manager"]?.stringValue == LayerReconciler.fieldManager
    }
}

extension JSONValue {
    /// A field of an object, or an element of a list.
    fileprivate subscript(step step: PathElement) -> JSONValue? {
        get {
            if case .field(let name) = step { return self[name] }
            return arrayValue?.first(where: step.selects)
        }
        set {
            if case .field(let name) = step {
                self[name] = newValue
                return
            }
            var elements = arrayValue ?? []
            let range = elements.firstIndex(where: step.selects).map { $0..<$0 + 1 }
            elements.replaceSubrange(range ?? elements.count..<elements.count, with: newValue.map { [$0] } ?? [])
            self = .array(elements)
        }
    }
}

extension PathElement {
    /// The groups of fields in a pod's spec of which an object may have only one.
    private static let alternatives = [
        ["value", "valueFrom"], ["exec", "grpc", "httpGet", "sleep", "tcpSocket"],
        ["configMapKeyRef", "fieldRef", "resourceFieldRef", "secretKeyRef"],
        ["configMap", "csi", "emptyDir", "hostPath", "persistentVolumeClaim", "projected", "secret"],
    ]

    fileprivate func hasAlternative(in object: JSONValue?) -> Bool {
        guard case .field(let name) = self, object?[name] == nil else { return false }
        return Self.alternatives.contains { $0.contains(name) && $0.contains { object?[$0] != nil } }
    }

    fileprivate func selects(_ element: JSONValue) -> Bool {
        switch self {
        // A manifest may leave a part of a key to its default, as is usual for the protocol of a port.
        case .key(let key):
            key.allSatisfy { name, value in element[name].map { $0 == value } ?? (name != "protocol" || value == "TCP")
            }
        case .value(let value): element == value
        case .field, .index: false
        }
    }
}
