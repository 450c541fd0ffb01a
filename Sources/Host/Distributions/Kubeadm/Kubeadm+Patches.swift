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

    /// Keeps etcd serving while the API server stops. kubelet stops both at once when the host shuts down, and an API
    /// server that cannot remove its endpoint from etcd keeps trying until it is killed.
    private static var etcdShutdownPatch: JSONValue {
        ["spec": ["containers": [["name": "etcd", "lifecycle": ["preStop": ["sleep": ["seconds": 3]]]]]]]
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
        // kubeadm has the target for CoreDNS since Kubernetes 1.31, by when kubelet can sleep in a hook.
        if !KubeadmV1beta3.applies(to: node.kubernetesVersion) {
            patches = [
                ("etcd", Self.etcdPatch.overlaid(with: Self.etcdShutdownPatch)),
                ("corednsdeployment", Self.coreDNSPatch),
            ]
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

    /// Removes Corbel's patches from the directories that the applied configuration names, and the new one does not.
    var removeFormerPatches: HostStep {
        let script = #"""
            sed -n 's/.*"directory": "\(.*\)".*/\1/p' \#(Self.appliedPath) | while read -r path; do
                grep -qF "\"$path\"" \#(Self.configurationPath) || rm -f "$path"/*-corbel+strategic.json
            done
            """#
        return HostStep("remove former patches", .shell(script, timeout: HostStep.commandTimeout), mayFail: true)
    }
}

extension KubeadmValues {
    /// The directory of the patches for `kubeadm init` and `kubeadm upgrade`.
    var initPatches: String { initConfiguration["patches", "directory"]?.stringValue ?? Kubeadm.patchDirectory }
    var joinPatches: String { joinConfiguration["patches", "directory"]?.stringValue ?? Kubeadm.patchDirectory }
}
