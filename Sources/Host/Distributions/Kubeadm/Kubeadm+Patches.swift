import CorbelAPI
import HostStateMachine

/// Corbel's patches of what kubeadm installs. kubeadm reads patches from one directory, so if the layer names a
/// directory for its own patches, these go there.
extension Kubeadm {
    fileprivate static let patchDirectory = stateDirectory + "/patches"
    /// The checksums of the layer's own patches, as `sha256sum` prints them.
    private static let patchSums = stateDirectory + "/patches-applied"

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

    /// Marks the configuration as not applied if the layer's own patches have changed, so that kubeadm runs again.
    ///
    /// That restarts components, so it looks only after a boot, and after an update has edited a file for the next one.
    func comparePatches(_ node: NodeSpecification) throws -> [HostStep] {
        guard let directory = try ownPatches(node) else { return [] }
        let sums = Self.patchSums
        let marker = "/run/corbel/patches-compared"
        let script = """
            set -eu
            [ ! -e \(marker) ] || [ ! -e \(sums) ] || [ -e \(HostFile.editedListPath) ] || exit 0
            (cd "$1" && sha256sum -- *) 2> /dev/null | sed '/-corbel+strategic.json$/d' > \(sums).next
            if [ -e \(sums) ] && ! cmp -s \(sums) \(sums).next; then
                [ "$(grep '  etcd' \(sums))" = "$(grep '  etcd' \(sums).next)" ] ||
                    : > \(try record(of: .etcd, node).path)
                rm -f \(Self.appliedPath)
            fi
            sync
            mv \(sums).next \(sums)
            touch \(marker)
            """
        let command = ["sh", "-c", script, "sh", directory]
        return [HostStep("compare the layer's patches", .run(command, timeout: Self.stepTimeout))]
    }

    /// Removes what `comparePatches` has recorded, if the layer has no patches any more.
    func forgetPatches(_ node: NodeSpecification) throws -> [HostStep] {
        guard try ownPatches(node) == nil else { return [] }
        return [HostStep("forget the layer's patches", .remove(path: Self.patchSums))]
    }

    /// Returns the directory of the layer's patches for this node; `nil` if it names none.
    private func ownPatches(_ node: NodeSpecification) throws -> String? {
        let values = try KubeadmValues(node)
        let directory = node.role == .controlPlane ? values.initPatches : values.joinPatches
        return directory == Self.patchDirectory ? nil : directory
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
