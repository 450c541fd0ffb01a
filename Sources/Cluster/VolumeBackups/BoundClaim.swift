public import CorbelAPI

/// A PersistentVolumeClaim with its PersistentVolume.
public struct BoundClaim: Sendable {
    /// On a PersistentVolume: the VolumeRestore that has created it.
    private static let restoreAnnotation = "corbel.dev/created-by-restore"
    /// The kubelet's plugin for each source of a volume that it mounts below a pod's directory.
    private static let plugins = ["csi": "csi", "local": "local-volume", "nfs": "nfs", "iscsi": "iscsi", "fc": "fc"]

    public let claim: Unstructured
    public let volume: Unstructured

    public init(claim: Unstructured, volume: Unstructured) {
        self.claim = claim
        self.volume = volume
    }

    /// `NAMESPACE/NAME`.
    public var name: String { "\(claim.namespace)/\(claim.name)" }

    private var isProvisioned: Bool { volume.annotation("pv.kubernetes.io/provisioned-by") != nil }

    /// Returns where the host of a running pod has the volume.
    ///
    /// - Throws: `invalid` for a kind of volume that Kubernetes no longer supports.
    public func mount(in pod: Pod) throws -> VolumeMount {
        var mount = VolumeMount(node: pod.nodeName ?? "", path: "", isBlock: claim.spec["volumeMode"] == "Block")
        if let path = volume.spec["hostPath", "path"]?.stringValue {
            mount.path = path
            return mount
        }
        guard let plugin = Self.plugins.first(where: { volume.spec[$0.key] != nil })?.value else {
            let allowed = (Self.plugins.keys + ["hostPath"]).sorted().joined(separator: ", ")
            throw StatusError(.invalid, "the PersistentVolume \(volume.name) has none of the sources \(allowed)")
        }
        let directory = mount.isBlock ? "volumeDevices" : "volumes"
        mount.path = "/var/lib/kubelet/pods/\(pod.uid)/\(directory)/kubernetes.io~\(plugin)/\(volume.name)"
        if plugin == "csi", !mount.isBlock { mount.path += "/mount" }
        return mount
    }

    /// Returns the class with which the volume can be snapshotted and cloned: its driver's default, or else the first.
    public func snapshotClass(among classes: [Unstructured]) -> String? {
        guard isProvisioned, let driver = volume.spec["csi", "driver"] else { return nil }
        let own = classes.filter { $0.json["driver"] == driver }.sorted { $0.name < $1.name }
        let preferred = own.first { $0.annotation("snapshot.storage.kubernetes.io/is-default-class") == "true" }
        return (preferred ?? own.first)?.name
    }

    /// Returns whether a restore needs a new volume, because this one is gone with its host or with its site.
    ///
    /// - Parameter nodes: The cluster's Nodes.
    public func needsNewVolume(for restore: VolumeRestore, nodes: [Node]) -> Bool {
        guard isProvisioned else { return false }
        if let host, !nodes.contains(where: { $0.name == host }) { return true }
        return restore.isOfCluster && volume.annotation(Self.restoreAnnotation) != restore.uid
    }

    /// The only host that can use the volume; `nil` if it is not local. Each driver has its own label for the name.
    public var host: String? {
        let terms = volume.spec["nodeAffinity", "required", "nodeSelectorTerms"]?.arrayValue ?? []
        let expressions = terms.flatMap { $0["matchExpressions"]?.arrayValue ?? [] }.filter { expression in
            let label = expression["key"]?.stringValue ?? ""
            return expression["operator"] == "In"
                && ["/hostname", "/node", "/nodename"].contains(where: label.hasSuffix)
        }
        let names = Set(expressions.flatMap { $0["values"]?.stringList ?? [] })
        return names.count == 1 ? names.first : nil
    }

    /// Returns this volume under the name that another claim is bound to. That claim then stays the same object, which
    /// its owner neither creates again nor fills.
    public func volume(reboundTo target: Unstructured, by restore: VolumeRestore) -> Unstructured {
        let name = target.spec["volumeName"]?.stringValue ?? ""
        var copy = Unstructured(VolumeKind.volume, namespace: "", name: name, spec: volume.spec)
        copy.labels = volume.labels
        copy.annotations = volume.annotations.merging([Self.restoreAnnotation: restore.uid]) { $1 }
        copy.spec["claimRef"] = [
            "namespace": .string(target.namespace), "name": .string(target.name), "uid": .string(target.uid),
        ]
        return copy
    }
}

/// Where a host has a volume.
public struct VolumeMount: Sendable, Hashable {
    public var node: String
    /// A directory, or a block device.
    public var path: String
    public var isBlock: Bool
}

extension Unstructured {
    /// For a PersistentVolumeClaim, the labels and the spec of an empty one like it.
    public var claimTemplate: JSONValue {
        var template: JSONValue = ["metadata": ["labels": JSONValue(labels)]]
        for field in ["accessModes", "storageClassName", "volumeMode"] { template["spec", field] = spec[field] }
        template["spec", "resources", "requests", "storage"] =
            status["capacity", "storage"] ?? spec["resources", "requests", "storage"]
        return template
    }

    /// Creates a PersistentVolumeClaim from a ``claimTemplate``.
    public init(claim name: String, in namespace: String, from template: JSONValue) {
        self.init(VolumeKind.claim, namespace: namespace, name: name, spec: template["spec"] ?? [:])
        labels = template["metadata", "labels"]?.stringMap ?? [:]
    }

    /// For a VirtualMachine, the names of the claims of its disks.
    public var diskClaims: [String] {
        (spec["template", "spec", "volumes"]?.arrayValue ?? []).compactMap {
            ($0["persistentVolumeClaim", "claimName"] ?? $0["dataVolume", "name"])?.stringValue
        }
    }

    /// For a VirtualMachine, an equal one that uses its disks as they are. A DataVolume would import them again.
    public var withExistingDisks: Unstructured {
        var machine = Unstructured(groupKind, namespace: namespace, name: name, spec: spec)
        machine.labels = labels
        machine.spec["dataVolumeTemplates"] = nil
        let volumes = (spec["template", "spec", "volumes"]?.arrayValue ?? []).map { volume -> JSONValue in
            guard let claim = volume["dataVolume", "name"] else { return volume }
            return ["name": volume["name"] ?? "", "persistentVolumeClaim": ["claimName": claim]]
        }
        machine.spec["template", "spec", "volumes"] = .array(volumes)
        return machine
    }
}
