import CorbelAPI
import Testing

@testable import HostAgent

@Suite("How a shutdown stops containers")
struct RunningContainerTests {
    private func container(
        _ pod: String, in namespace: String, mounting path: String = "/tmp"
    ) throws -> RunningContainer {
        var metadata: JSONValue = ["StopSignal": "SIGINT"]
        metadata["Config", "mounts"] = [["host_path": .string(path)]]
        metadata["Config", "annotations", "io.kubernetes.pod.terminationGracePeriod"] = "90"
        metadata["Config", "annotations", "io.kubernetes.container.preStopHandler"] = #"{"exec":{"command":["flush"]}}"#
        var info: JSONValue = ["ID": .string(pod)]
        info["Labels"] = JSONValue([
            "io.cri-containerd.kind": "container", "io.kubernetes.pod.namespace": namespace,
            "io.kubernetes.pod.uid": pod,
        ])
        let wrapped: JSONValue = ["Metadata": metadata]
        info["Extensions", "io.cri-containerd.container.metadata", "value"] = .string(Base64.encode(wrapped.encoded))
        return try #require(RunningContainer(info: info))
    }

    @Test("Whatever uses a volume stops before the namespaces of node plugins, and those before kube-system")
    func ordersStages() throws {
        let volume = "/var/lib/kubelet/pods/1/volumes/kubernetes.io~csi/pvc-1/mount"
        let all = try [
            container("till", in: "shop"), container("metrics", in: "kube-system", mounting: volume),
            container("plugin", in: "longhorn-system", mounting: "/var/lib/kubelet/plugins_registry"),
            container("engine", in: "longhorn-system"), container("etcd", in: "kube-system"),
        ]
        #expect(all.map { $0.stage(among: all) } == [.applications, .applications, .storage, .storage, .controlPlane])
        #expect(all[0].stopSignal == "SIGINT" && all[0].gracePeriod == .seconds(90) && all[0].preStop == ["flush"])
    }
}
