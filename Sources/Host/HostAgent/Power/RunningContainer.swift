import CorbelAPI

/// A pod's container, as containerd knows it. A shutdown needs no API server to find out how to stop it.
struct RunningContainer: Sendable, Hashable {
    let id: String
    let namespace: String
    let pod: String
    /// Whether it only holds its pod's namespaces.
    let isSandbox: Bool
    /// Whether it is the sandbox of a pod with the label `corbel.dev/shutdown-stage: storage`.
    let isLabelledStorage: Bool
    let stopSignal: String
    /// The pod's `terminationGracePeriodSeconds`.
    let gracePeriod: Duration
    /// The command of its `preStop` hook; empty if it has none.
    let preStop: [String]
    /// The paths on the host that it mounts.
    let mounts: [String]
}

extension RunningContainer {
    /// What the node plugins of storage, of the pod network and of devices (such as KubeVirt's) mount.
    private static let pluginDirectories = ["/plugins_registry", "/cni/net.d", "/device-plugins", "/run/kubevirt"]

    /// Reads the output of `ctr containers info`. Returns `nil` for a container that is not Kubernetes'.
    init?(info: JSONValue) {
        guard let id = info["ID"]?.stringValue, let kind = info["Labels", "io.cri-containerd.kind"] else {
            return nil
        }
        // What the kubelet has passed over the CRI.
        let bytes = info["Extensions", "io.cri-containerd.container.metadata", "value"]?.stringValue.flatMap(
            Base64.decode)
        let metadata = (try? JSONValue(parsing: bytes ?? []))?["Metadata"] ?? [:]
        let annotations = metadata["Config", "annotations"]?.stringMap ?? [:]
        let hook = try? JSONValue(parsing: annotations["io.kubernetes.container.preStopHandler"] ?? "")
        let signal = metadata["StopSignal"]?.stringValue ?? ""
        self.id = id
        isSandbox = kind == "sandbox"
        isLabelledStorage = info["Labels", "corbel.dev/shutdown-stage"] == "storage"
        namespace = info["Labels", "io.kubernetes.pod.namespace"]?.stringValue ?? ""
        pod = info["Labels", "io.kubernetes.pod.uid"]?.stringValue ?? ""
        stopSignal = signal.isEmpty ? "SIGTERM" : signal
        gracePeriod = .seconds(Int(annotations["io.kubernetes.pod.terminationGracePeriod"] ?? "") ?? 30)
        preStop = hook?["exec", "command"]?.arrayValue?.compactMap(\.stringValue) ?? []
        mounts = metadata["Config", "mounts"]?.arrayValue?.compactMap { $0["host_path"]?.stringValue } ?? []
    }

    /// Whether its pod has a volume of a CSI driver.
    func usesVolume(among all: [RunningContainer]) -> Bool {
        all.contains { $0.pod == pod && $0.mounts.contains { $0.contains("/kubernetes.io~csi/") } }
    }

    /// Returns the stage of a shutdown that stops the container.
    ///
    /// - Parameter all: The containers of its host. A namespace with a node plugin serves the applications.
    func stage(among all: [RunningContainer]) -> SiteShutdown.Stage {
        if all.contains(where: { $0.pod == pod && $0.isLabelledStorage }) { return .storage }
        if usesVolume(among: all) { return .applications }
        if namespace == "kube-system" { return .controlPlane }
        let paths = all.filter { $0.namespace == namespace }.flatMap(\.mounts)
        return paths.contains { path in Self.pluginDirectories.contains { path.contains($0) } }
            ? .storage : .applications
    }
}
