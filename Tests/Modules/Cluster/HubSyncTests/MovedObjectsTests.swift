import ControlLoop
import CorbelAPI
import HubSync
import Testing

@Suite struct MovedObjectsTests {
    @Test("A cluster that is catching up moves with the newest pack of each minor version on its way")
    func includesPacksOfSteps() {
        var source = Snapshot()
        for version in ["1.30.9", "1.32.1", "1.32.5", "1.33.2", "1.34.3", "1.35.0"] {
            var pack = Pack(namespace: "default", name: version)
            pack.spec = ["name": "edge-k8s", "version": .string(version), "layer": "k8s"]
            source.insert(Unstructured(pack))
        }
        var profile = ClusterProfile(namespace: "default", name: "base")
        let layer: JSONValue = ["name": "k8s", "pack": ["name": "edge-k8s", "version": "1.34.3"]]
        profile.spec = ["version": "1.0.0", "layers": [layer]]
        source.insert(Unstructured(profile))
        var cluster = EdgeCluster(namespace: "default", name: "shop")
        cluster.spec = ["profiles": [["name": "base", "version": "1.0.0"]]]
        cluster.kubernetesVersion = "v1.31.4"
        #expect(MovedObjects(of: cluster, in: source).packs.map(\.name).sorted() == ["1.32.5", "1.33.2", "1.34.3"])
    }
}
