import CorbelAPI
import HostStateMachine

/// Corbel's patches of what kubeadm installs. kubeadm reads patches from one directory, so if the layer names a
/// directory for its own patches, these go there.
extension Kubeadm {
    fileprivate static let patchDirectory = stateDirectory + "/patches"

    /// Lets etcd's pod use the reserved blocks of the data partition.
    private static var etcdPatch: JSONValue {
        ["spec": ["securityContext": ["supplementalGroups": [JSONValue(Reservations.diskGroup)]]]]
    }

    /// Keeps an evicted CoreDNS serving until every node has stopped sending it queries. By itself it serves for five
    /// more seconds, which small hosts exceed while they start all the pods of a drained node.
    private static var coreDNSPatch: JSONValue {
        let container: JSONValue = ["name": "coredns", "lifecycle": ["preStop": ["sleep": ["seconds": 15]]]]
        return ["spec": ["template": ["spec": ["containers": [container]]]]]
    }

    func writePatches(_ node: NodeSpecification) throws -> [HostStep] {
        guard node.role == .controlPlane else { return [] }
        let values = try KubeadmValues(node)
        var patches = [("etcd", Self.etcdPatch)]
        // kubeadm has this target since Kubernetes 1.31.
        if !KubeadmV1beta3.applies(to: node.kubernetesVersion) {
            patches.append(("corednsdeployment", Self.coreDNSPatch))
        }
        return Set([values.initPatches, values.joinPatches]).sorted().flatMap { directory in
            patches.map { target, patch in
                let path = "\(directory)/\(target)-corbel+strategic.json"
                let file = HostFile(path: path, text: patch.encodedText + "\n")
                // The layer's directory may be part of the read-only OS image.
                return HostStep("write \(path)", .writeFile(file), mayFail: directory != Self.patchDirectory)
            }
        }
    }
}

extension KubeadmValues {
    /// The directory of the patches for `kubeadm init` and `kubeadm upgrade`.
    var initPatches: String { initConfiguration["patches", "directory"]?.stringValue ?? Kubeadm.patchDirectory }
    var joinPatches: String { joinConfiguration["patches", "directory"]?.stringValue ?? Kubeadm.patchDirectory }
}
