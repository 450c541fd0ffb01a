import CorbelAPI
import HostStateMachine

/// The steps that make a control-plane host ready for `kubeadm upgrade`, which changes only static pods that run.
///
/// A component that is only starting is not broken, so every repair of one that does not respond has a grace period.
extension Kubeadm {
    private static let etcdLog = "/var/lib/etcd/member/wal"
    private static let kubeletGracePeriod = Duration.seconds(60)
    /// After a power cut of a whole site, an etcd member also waits for the others, and the API server for etcd.
    private static let staticPodGracePeriod = Duration.seconds(180)

    /// Has kubelet run, with a manifest for each static pod.
    ///
    /// Both slots share kubelet's configuration, and one version may refuse to start with the other's, because of a
    /// feature gate for example. `kubeadm upgrade` writes it last, but first needs an API server, which needs kubelet.
    ///
    /// A worker does not need this: its API servers run on other hosts, and on a rollback it restores its previous
    /// configuration. Nor could it run the steps: kubeadm takes a certificate authority without its key for an external
    /// one, and then fails for want of the control plane's certificates.
    func startControlPlane(_ node: NodeSpecification) throws -> [HostStep] {
        let start = HostStep(
            "start kubelet with its configuration", kubeadm("init", "phase", "kubelet-start", timeout: Self.patience),
            unless: [.serviceRuns(Self.kubeletService)], gracePeriod: Self.kubeletGracePeriod)
        // In this order, since a kubelet that keeps failing with the other configuration writes its state each time.
        return try renderMissingManifests + [start] + removeFormerPolicies(node)
    }

    /// Renders static pod manifests that are missing or empty. kubeadm moves a manifest away before it puts the next
    /// one in place, and syncs neither, so a power cut may leave an empty one, or none. No upgrade renders a manifest
    /// that it does not find.
    private var renderMissingManifests: [HostStep] {
        let phases = [
            ("etcd", "etcd", "local"), ("kube-apiserver", "control-plane", "apiserver"),
            ("kube-controller-manager", "control-plane", "controller-manager"),
            ("kube-scheduler", "control-plane", "scheduler"),
        ]
        return phases.map { component, phase, part in
            HostStep(
                "write the manifest of \(component)",
                kubeadm("init", "phase", phase, part, timeout: Self.patience),
                // The manifest names no other member. etcd knows them from its write-ahead log; without that it would
                // start a cluster of its own.
                onlyIf: component == "etcd" ? [.fileExists(Self.etcdLog)] : [],
                unless: [.fileHasContent("/etc/kubernetes/manifests/\(component).yaml")])
        }
    }

    /// Replaces the manifests of an etcd member and an API server that do not start, as with an argument that they do
    /// not know. The member keeps its version, since its data may not work with an earlier one.
    func repairControlPlane(_ node: NodeSpecification) -> [HostStep] {
        let keepsVersion =
            "image=$(kubeadm config images list --config \(Self.configurationPath) | grep /etcd:) && "
            + "grep -qF \"$image\" /etc/kubernetes/manifests/etcd.yaml"
        return [
            HostStep(
                "write the manifest of an etcd member that does not answer",
                kubeadm("init", "phase", "etcd", "local", timeout: Self.patience),
                onlyIf: [.fileExists(Self.etcdLog), .shell(keepsVersion)], unless: [.etcdMemberVotes(node.nodeName)],
                gracePeriod: Self.staticPodGracePeriod),
            HostStep(
                "write the manifests of the control plane", renderManifests, unless: [.localAPIServerReady],
                gracePeriod: Self.staticPodGracePeriod),
        ]
    }

    /// Needs no API server.
    var renderManifests: HostStep.Operation {
        kubeadm("init", "phase", "control-plane", "all", timeout: Self.patience)
    }

    /// Has kubelet use the API server at an address.
    ///
    /// kubelet normally uses the host's own, which is never older than it. While that server's etcd member restarts, it
    /// uses the balancer, or the node would become NotReady although other servers work. kubelet stops before the
    /// file changes, so that an interruption cannot leave it running with another server than the file names.
    func pointKubelet(at address: String) -> [HostStep] {
        let (path, url) = (Self.kubeletKubeconfig, "https://\(address)")
        let hasServer = HostCondition.fileContains(path, text: "server: ")
        let isSet = HostCondition.fileContains(path, text: "server: \(url)\n")
        return [
            HostStep("stop kubelet", .stopService(Self.kubeletService), onlyIf: [hasServer], unless: [isSet]),
            HostStep(
                "point kubelet at \(address)", .setServer(url, inKubeconfig: path), onlyIf: [hasServer], unless: [isSet]
            ),
            HostStep("start kubelet", .startService(Self.kubeletService)),
        ]
    }

    /// Waits until kubeadm sees the static pods as they are, and until the host's own API server is ready.
    ///
    /// kubeadm takes any change of a mirror pod's hash for the restart that it waits for, and another kubelet may give
    /// the same manifest another hash. An API server that is starting refuses even the administrator.
    func waitForControlPlane(_ node: NodeSpecification, requiresMirrorPods: Bool = true) -> [HostStep] {
        let mirrorPods = HostCondition.mirrorPodsCurrent(["etcd"] + Self.components, node: node.nodeName)
        return [
            HostStep(
                "wait for the mirror pods of the control plane", .waitFor(mirrorPods, timeout: Self.patience),
                mayFail: !requiresMirrorPods),
            waitForLocalAPIServer,
        ]
    }

    var waitForLocalAPIServer: HostStep {
        HostStep("wait for this host's API server", .waitFor(.localAPIServerReady, timeout: Self.patience))
    }
}
