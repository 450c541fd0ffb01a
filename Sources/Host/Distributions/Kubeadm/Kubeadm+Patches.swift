import CorbelAPI
import HostStateMachine

/// A patch lets etcd's pod use the reserved blocks of the data partition. kubeadm reads patches from one directory, so
/// if the layer names a directory for its own patches, the patch goes there.
extension Kubeadm {
    fileprivate static let patchDirectory = stateDirectory + "/patches"

    func writePatches(_ node: NodeSpecification) throws -> [HostStep] {
        guard node.role == .controlPlane else { return [] }
        let values = try KubeadmValues(node)
        let patch: JSONValue = [
            "spec": ["securityContext": ["supplementalGroups": [JSONValue(Reservations.diskGroup)]]]
        ]
        return Set([values.initPatches, values.joinPatches]).sorted().map { directory in
            let file = HostFile(path: "\(directory)/etcd-corbel+strategic.json", text: patch.encodedText + "\n")
            // The layer's directory may be part of the read-only OS image.
            return HostStep("write \(file.path)", .writeFile(file), mayFail: directory != Self.patchDirectory)
        }
    }
}

extension KubeadmValues {
    /// The directory of the patches for `kubeadm init` and `kubeadm upgrade`.
    var initPatches: String { initConfiguration["patches", "directory"]?.stringValue ?? Kubeadm.patchDirectory }
    var joinPatches: String { joinConfiguration["patches", "directory"]?.stringValue ?? Kubeadm.patchDirectory }
}
