import APIMachinery
import CorbelAPI
import Profiles
import Revisions
import YAML

/// Makes a pack of manifests that were not written for Corbel, such as the output of `helm template`.
struct ManifestPacking {
    /// The maximum size of a pack in bytes. The hub stores objects of up to 1,500,000 bytes; the difference is for
    /// managedFields.
    private static let packLimit = 1_480_000
    /// The maximum length of one of a pack's manifests.
    private static let manifestLimit = 1_000_000

    /// The cluster-scoped kinds of Kubernetes, by API group.
    private static let clusterKinds: [String: Set<String>] = [
        "": ["Namespace", "PersistentVolume"],
        "admissionregistration.k8s.io": [
            "MutatingAdmissionPolicy", "MutatingAdmissionPolicyBinding", "MutatingWebhookConfiguration",
            "ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding", "ValidatingWebhookConfiguration",
        ],
        "apiextensions.k8s.io": ["CustomResourceDefinition"],
        "apiregistration.k8s.io": ["APIService"],
        "flowcontrol.apiserver.k8s.io": ["FlowSchema", "PriorityLevelConfiguration"],
        "networking.k8s.io": ["IngressClass"],
        "node.k8s.io": ["RuntimeClass"],
        "rbac.authorization.k8s.io": ["ClusterRole", "ClusterRoleBinding"],
        "resource.k8s.io": ["DeviceClass"],
        "scheduling.k8s.io": ["PriorityClass"],
        "storage.k8s.io": ["CSIDriver", "StorageClass", "VolumeAttributesClass"],
    ]

    let name: String
    let version: String
    let layer: LayerType
    /// The namespace for objects that name none. Without it, sites use `default`.
    let targetNamespace: String?
    /// Whether the pack creates the namespaces that its objects are in.
    let createsNamespaces: Bool
    /// What the user should know about the pack, one line each.
    private(set) var notes: [String] = []

    /// - Throws: ``CommandFailure`` if a site would refuse an object, or the hub the pack.
    mutating func pack(_ manifests: [Manifest]) throws -> Pack {
        noteHooks(among: manifests.map(\.object))
        var manifests = manifests.filter(\.object.isForInstallation)
        let definedKinds = Set(manifests.compactMap(\.object.definedClusterKind))
        for index in manifests.indices {
            manifests[index].object = prepared(manifests[index].object, definedKinds)
        }
        try Self.check(manifests)
        var objects = manifests.map(\.object)
        note(
            "everyone who can read packs can read these Secrets; use sensitive variables for their values",
            objects.filter(\.revealsSecrets))
        objects = missingNamespaces(of: objects) + objects
        var pack = Pack(name: Pack.objectName(name, version))
        pack.spec = [
            "name": .string(name), "version": .string(version), "layer": .string(layer.rawValue),
            "manifests": .array(Self.manifests(of: objects)),
            "images": JSONValue(Set(objects.flatMap(\.json.containerImages)).sorted()),
        ]
        try Self.check(pack)
        return pack
    }

    private mutating func noteHooks(among objects: [Unstructured]) {
        let hooks = objects.filter { $0.helmHook != nil }
        note("left out these Helm hooks, which are not for an installation", hooks.filter { !$0.isForInstallation })
        note(
            "these Helm hooks are applied with all other objects, not before or after them",
            hooks.filter(\.isForInstallation))
    }

    /// - Parameter definedKinds: The cluster-scoped kinds that the manifests define. The scope of a kind that is
    ///   defined elsewhere is unknown, but API servers ignore the namespace of cluster-scoped objects.
    private func prepared(_ object: Unstructured, _ definedKinds: Set<GroupKind>) -> Unstructured {
        var object = Unstructured(json: object.withoutBookkeeping).withReadableMacros
        let kind = object.groupKind
        if Self.clusterKinds[kind.group]?.contains(kind.kind) == true || definedKinds.contains(kind) {
            object.namespace = ""
        } else if object.namespace.isEmpty {
            object.namespace = targetNamespace ?? ""
        }
        return object
    }

    /// Checks the manifests as the hub does when a cluster uses them, except for macros, which have no values yet.
    private static func check(_ manifests: [Manifest]) throws {
        var places: [ObjectKey: String] = [:]
        for manifest in manifests {
            let errors = ManifestValidation.problems(of: manifest.object)
            if let error = errors.first(where: { !MacroText.holdsMacro($0.value?.stringValue ?? "") }) {
                throw CommandFailure(
                    "\(manifest.place): \(error)", hint: "correct the manifest, or the values of its chart")
            }
            if let other = places.updateValue(manifest.place, forKey: manifest.object.key) {
                throw CommandFailure("\(manifest.place): the same object as \(other)", hint: "remove one of them")
            }
        }
    }

    private static func check(_ pack: Pack) throws {
        let size = pack.json.encoded.count
        guard size <= packLimit else {
            throw CommandFailure(
                "the pack has \(size) bytes, but only \(packLimit) are allowed",
                hint: "make several packs, and name the one with the CustomResourceDefinitions first in the profile")
        }
        if let error = Pack.definition.schema.validate(pack.json, old: nil, at: "").first {
            throw CommandFailure("\(error)")
        }
    }

    /// Returns the namespaces that the pack has to create, or tells the user about them.
    private mutating func missingNamespaces(of objects: [Unstructured]) -> [Unstructured] {
        let present = objects.filter { $0.hasKind(Namespace.groupKind) }.map(\.name)
        let used = Set(objects.map(\.namespace).filter { !$0.isEmpty })
        let missing = used.subtracting(present).subtracting(Namespace.standardNames).sorted()
            .map { Unstructured(Namespace(name: $0)) }
        if createsNamespaces { return missing }
        note("unless another layer creates these namespaces, pass --create-namespace", missing)
        return []
    }

    private mutating func note(_ text: String, _ objects: [Unstructured]) {
        guard !objects.isEmpty else { return }
        let titles = objects.map { "\($0.kind) \($0.name)" + ($0.helmHook.map { " (\($0))" } ?? "") }
        notes.append("\(text): \(titles.joined(separator: ", "))")
    }
}

// The text of the manifests.
extension ManifestPacking {
    /// Returns the objects as a pack's manifests: one, or several if they are long.
    private static func manifests(of objects: [Unstructured]) -> [JSONValue] {
        var texts: [String] = []
        for object in objects {
            let document = "---\n" + text(of: object)
            if let length = texts.last?.utf8.count, length + document.utf8.count <= manifestLimit {
                texts[texts.count - 1] += document
            } else {
                texts.append(document)
            }
        }
        return texts.enumerated().map { index, text in
            ["name": .string(index == 0 ? "objects" : "objects-\(index + 1)"), "content": .string(text)]
        }
    }

    /// Returns an object as YAML. A definition is a single line: its schemas nest so deeply that most of it would be
    /// indentation.
    private static func text(of object: Unstructured) -> String {
        guard object.hasKind(CustomResourceDefinition.groupKind) else { return object.json.yamlText }
        return object.withoutSchemaDescriptions.json.yamlLine
    }
}

extension Unstructured {
    /// The events of a Helm release at which Helm creates the object, such as `pre-install,pre-upgrade`; `nil` if it is
    /// an ordinary object ("Chart Hooks" of Helm's documentation).
    fileprivate var helmHook: String? { annotation("helm.sh/hook") }

    /// Whether Helm creates the object at an installation: an ordinary object, or a hook before or after it. A layer
    /// would also create the others at once, and some of them delete data.
    fileprivate var isForInstallation: Bool { helmHook?.contains("-install") ?? true }

    /// The kind that a CustomResourceDefinition defines, if it is cluster-scoped.
    fileprivate var definedClusterKind: GroupKind? {
        guard hasKind(CustomResourceDefinition.groupKind), spec["scope"] == "Cluster",
            let group = spec["group"]?.stringValue, let kind = spec["names", "kind"]?.stringValue
        else { return nil }
        return GroupKind(group, kind)
    }

    /// The object with macros in the values of a Secret as text. Charts encode these values, which hides the macros.
    fileprivate var withReadableMacros: Unstructured {
        guard hasKind(Secret.groupKind), let data = json["data"]?.objectValue else { return self }
        var secret = self
        for (key, value) in data {
            guard let bytes = value.stringValue.flatMap(Base64.decode),
                let text = String(validating: bytes, as: UTF8.self), MacroText.holdsMacro(text)
            else { continue }
            secret.json["data", key] = nil
            secret.json["stringData", key] = .string(text)
        }
        return secret
    }

    /// Whether the object is a Secret with values that are not macros.
    fileprivate var revealsSecrets: Bool {
        guard hasKind(Secret.groupKind) else { return false }
        return ["data", "stringData"].contains { field in
            json[field]?.stringMap?.values.contains { !MacroText.holdsMacro($0) } == true
        }
    }
}

extension JSONValue {
    /// The images in fields of that name: those of containers, and of custom resources from which an operator creates
    /// containers, such as Prometheus.
    fileprivate var containerImages: [String] {
        if let elements = arrayValue { return elements.flatMap(\.containerImages) }
        guard let fields = objectValue else { return [] }
        let images = fields.flatMap { $0.value.containerImages }
        return fields["image"]?.stringValue.map { images + [$0] } ?? images
    }
}
