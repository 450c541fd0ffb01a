import CorbelAPI
import Testing
import VolumeBackups

struct BoundClaimTests {
    private func bound(_ spec: JSONValue, mode: JSONValue = "Filesystem", isProvisioned: Bool = true) -> BoundClaim {
        var volume = Unstructured(json: ["metadata": ["name": "pv"], "spec": spec])
        if isProvisioned { volume.annotations = ["pv.kubernetes.io/provisioned-by": "driver"] }
        let claim = Unstructured(claim: "data", in: "shop", from: ["spec": ["volumeMode": mode, "volumeName": "pv"]])
        return BoundClaim(claim: claim, volume: volume)
    }

    private func local(_ label: JSONValue, _ values: JSONValue) -> JSONValue {
        let term: JSONValue = ["matchExpressions": [["key": label, "operator": "In", "values": values]]]
        return ["local": ["path": "/opt/a"], "nodeAffinity": ["required": ["nodeSelectorTerms": [term]]]]
    }

    @Test func findsTheKubeletsMount() throws {
        let pod = Pod(json: ["metadata": ["uid": "u"], "spec": ["nodeName": "a"]])
        let base = "/var/lib/kubelet/pods/u"
        #expect(try bound(["csi": [:]]).mount(in: pod).path == "\(base)/volumes/kubernetes.io~csi/pv/mount")
        #expect(
            try bound(["csi": [:]], mode: "Block").mount(in: pod).path == "\(base)/volumeDevices/kubernetes.io~csi/pv")
        #expect(try bound(["local": [:]]).mount(in: pod).path == "\(base)/volumes/kubernetes.io~local-volume/pv")
        #expect(try bound(["hostPath": ["path": "/srv"]]).mount(in: pod).path == "/srv")
        #expect(throws: StatusError.self) { try bound(["flexVolume": [:]]).mount(in: pod) }
    }

    @Test func replacesOnlyVolumesThatAreGone() {
        let nodes = [Node(name: "a")]
        var restore = VolumeRestore(namespace: VolumeBackup.namespace, name: "r")
        restore.uid = "r-1"
        func isReplaced(_ claim: BoundClaim) -> Bool { claim.needsNewVolume(for: restore, nodes: nodes) }
        #expect(isReplaced(bound(local("kubernetes.io/hostname", ["b"]))))
        #expect(isReplaced(bound(local("topology.topolvm.io/node", ["b"]))))
        #expect(!isReplaced(bound(local("kubernetes.io/hostname", ["a"]))))
        #expect(!isReplaced(bound(local("kubernetes.io/hostname", ["b", "c"]))))
        #expect(!isReplaced(bound(local("topology.kubernetes.io/zone", ["b"]))))
        #expect(!isReplaced(bound(local("kubernetes.io/hostname", ["b"]), isProvisioned: false)))

        restore.isOfCluster = true
        let old = bound(["csi": [:]])
        #expect(isReplaced(old))
        // An attempt that is repeated must not provision another one.
        #expect(!isReplaced(BoundClaim(claim: old.claim, volume: old.volume(reboundTo: old.claim, by: restore))))
    }

    @Test func choosesTheDriversDefaultClass() {
        var classes = [("a", "other"), ("b", "ceph"), ("c", "ceph")].map {
            Unstructured(json: ["metadata": ["name": .string($0.0)], "driver": .string($0.1)])
        }
        let spec: JSONValue = ["csi": ["driver": "ceph"]]
        #expect(bound(spec).snapshotClass(among: classes) == "b")
        classes[2].annotations = ["snapshot.storage.kubernetes.io/is-default-class": "true"]
        #expect(bound(spec).snapshotClass(among: classes) == "c")
        #expect(bound(spec, isProvisioned: false).snapshotClass(among: classes) == nil)
    }

    @Test func restoredMachineImportsNothing() {
        var machine = Unstructured(json: ["apiVersion": "kubevirt.io/v1", "kind": "VirtualMachine"])
        machine.spec["dataVolumeTemplates"] = [["metadata": ["name": "root"]]]
        machine.spec["template", "spec", "volumes"] = [
            ["name": "a", "dataVolume": ["name": "root"]],
            ["name": "b", "persistentVolumeClaim": ["claimName": "data"]],
            ["name": "c", "cloudInitNoCloud": [:]],
        ]
        #expect(machine.withExistingDisks.diskClaims == ["root", "data"])
        #expect(!machine.withExistingDisks.json.encodedText.contains("dataVolume"))
    }
}
