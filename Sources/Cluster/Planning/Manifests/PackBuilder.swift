import APIMachinery
public import CorbelAPI
import Profiles
import Reports
import Revisions
import YAML

/// Builds a pack from plain manifests, such as the output of `helm template`.
public struct PackBuilder {
    /// The maximum size of a pack in bytes. The hub stores objects of up to 1,500,000 bytes; the remainder is
    /// reserved for `managedFields`.
    private static let packLimit = 1_480_000
    /// The maximum length of one of a pack's manifests.
    private static let manifestLimit = 1_000_000

    /// The cluster-scoped kinds of Kubernetes, by API group.
    private static let clusterScopedKinds: [String: Set<String>] = [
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
    /// The namespace for objects without one. If it is `nil`, sites use `default`.
    let targetNamespace: String?
    /// Whether the pack creates the namespaces that its objects are in.
    let createsNamespaces: Bool
    /// The warnings of ``build(from:)``, one line each.
    public private(set) var warnings: [String] = []

    public init(name: String, version: String, layer: LayerType, targetNamespace: String?, createsNamespaces: Bool) {
        self.name = name
        self.version = version
        self.layer = layer
        self.targetNamespace = targetNamespace
        self.createsNamespaces = createsNamespaces
    }

    /// - Throws: `UserFacingError` if an object or the resulting pack is invalid.
    public mutating func build(from manifests: [Manifest]) throws -> Pack {
        warnAboutHooks(in: manifests.map(\.object))
        var manifests = manifests.filter(\.object.isAppliedOnInstall)
        let definedKinds = Set(manifests.compactMap(\.object.definedClusterScopedKind))
        for index in manifests.indices {
            manifests[index].object = prepared(manifests[index].object, definedKinds)
        }
        try Self.validate(manifests)
        var objects = manifests.map(\.object)
        warn(
            "everyone who can read packs can read these Secrets; use sensitive variables for their values",
            objects.filter(\.revealsSecrets))
        objects = missingNamespaces(of: objects) + objects
        var pack = Pack(name: Pack.objectName(name, version))
        pack.packName = name
        pack.version = version
        pack.layer = layer
        pack.manifests = Self.manifests(of: objects)
        pack.images = Set(objects.flatMap(\.json.containerImages)).sorted()
        try Self.validate(pack)
        return pack
    }

    private mutating func warnAboutHooks(in objects: [Unstructured]) {
        let hooks = objects.filter { $0.helmHook != nil }
        warn("skipped Helm hooks that do not run on install", hooks.filter { !$0.isAppliedOnInstall })
        warn(
            "these Helm hooks are applied with all other objects, not before or after them",
            hooks.filter(\.isAppliedOnInstall))
    }

    /// - Parameter definedKinds: The cluster-scoped kinds that the manifests define. The scope of a kind that is
    ///   defined elsewhere is unknown, but API servers ignore the namespace of cluster-scoped objects.
    private func prepared(_ object: Unstructured, _ definedKinds: Set<GroupKind>) -> Unstructured {
        var object = Unstructured(json: object.withoutServerFields).withDecodedMacros
        let kind = object.groupKind
        if Self.clusterScopedKinds[kind.group]?.contains(kind.kind) == true || definedKinds.contains(kind) {
            object.namespace = ""
        } else if object.namespace.isEmpty {
            object.namespace = targetNamespace ?? ""
        }
        return object
    }

    /// Validates the manifests as the hub does when it resolves a cluster. Skips values with macros, which are not
    /// expanded yet.
    private static func validate(_ manifests: [Manifest]) throws {
        var locations: [ObjectKey: String] = [:]
        for manifest in manifests {
            let errors = ManifestValidation.problems(of: manifest.object)
            if let error = errors.first(where: { !MacroText.containsMacro($0.value?.stringValue ?? "") }) {
                throw UserFacingError(
                    "\(manifest.location): \(error)", hint: "correct the manifest, or the values of its chart")
            }
            if let other = locations.updateValue(manifest.location, forKey: manifest.object.key) {
                throw UserFacingError("\(manifest.location): the same object as \(other)", hint: "remove one of them")
            }
        }
    }

    private static func validate(_ pack: Pack) throws {
        let size = pack.json.encoded.count
        guard size <= packLimit else {
            throw UserFacingError(
                "the pack has \(size) bytes, but only \(packLimit) are allowed",
                hint: "split it into several packs, and list the one with the CRDs first in the profile")
        }
        if let error = Pack.definition.schema.validate(pack.json, old: nil, at: "").first {
            throw UserFacingError("\(error)")
        }
    }

    /// Returns the Namespaces that `objects` use but do not contain. Unless `createsNamespaces` is set, only warns.
    private mutating func missingNamespaces(of objects: [Unstructured]) -> [Unstructured] {
        let present = objects.filter { $0.hasKind(Namespace.groupKind) }.map(\.name)
        let used = Set(objects.map(\.namespace).filter { !$0.isEmpty })
        let missing = used.subtracting(present).subtracting(Namespace.standardNames).sorted()
            .map { Unstructured(Namespace(name: $0)) }
        if createsNamespaces { return missing }
        warn("unless another layer creates these namespaces, pass --create-namespace", missing)
        return []
    }

    private mutating func warn(_ text: String, _ objects: [Unstructured]) {
        guard !objects.isEmpty else { return }
        let titles = objects.map { "\($0.kind) \($0.name)" + ($0.helmHook.map { " (\($0))" } ?? "") }
        warnings.append("\(text): \(titles.joined(separator: ", "))")
    }
}

// MARK: - Serialization

extension PackBuilder {
    /// Serializes the objects into as few manifests as `manifestLimit` allows.
    private static func manifests(of objects: [Unstructured]) -> [ManifestText] {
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
            ManifestText {
                $0.name = index == 0 ? "objects" : "objects-\(index + 1)"
                $0.content = text
            }
        }
    }

    /// Returns an object as YAML. A CRD is written on one line, because its deeply nested schemas would otherwise be
    /// mostly indentation.
    private static func text(of object: Unstructured) -> String {
        guard object.hasKind(CustomResourceDefinition.groupKind) else { return object.json.yamlText }
        return object.withoutSchemaDescriptions.json.yamlLine
    }
}

extension Unstructured {
    /// The hook types, such as `pre-install,pre-upgrade`; `nil` if the object is not a Helm hook.
    fileprivate var helmHook: String? { annotation("helm.sh/hook") }

    /// Whether `helm install` creates the object. Other hooks must stay out of a pack: a layer would run them
    /// immediately, and some of them delete data.
    fileprivate var isAppliedOnInstall: Bool { helmHook?.contains("-install") ?? true }

    /// The kind that a CustomResourceDefinition defines, if it is cluster-scoped.
    fileprivate var definedClusterScopedKind: GroupKind? {
        guard hasKind(CustomResourceDefinition.groupKind), spec["scope"] == "Cluster",
            let group = spec["group"]?.stringValue, let kind = spec["names", "kind"]?.stringValue
        else { return nil }
        return GroupKind(group, kind)
    }

    /// Moves a Secret's values with macros from `data` to `stringData`, because base64 would hide them from expansion.
    fileprivate var withDecodedMacros: Unstructured {
        guard hasKind(Secret.groupKind), let data = json["data"]?.objectValue else { return self }
        var secret = self
        for (key, value) in data {
            guard let bytes = value.stringValue.flatMap(Base64.decode),
                let text = String(validating: bytes, as: UTF8.self), MacroText.containsMacro(text)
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
            json[field]?.stringMap?.values.contains { !MacroText.containsMacro($0) } == true
        }
    }
}

extension JSONValue {
    /// The values of all `image` fields, in containers and in custom resources such as Prometheus.
    fileprivate var containerImages: [String] {
        if let elements = arrayValue { return elements.flatMap(\.containerImages) }
        guard let fields = objectValue else { return [] }
        let images = fields.flatMap { $0.value.containerImages }
        return fields["image"]?.stringValue.map { images + [$0] } ?? images
    }
}
