public import CorbelAPI
public import HostStateMachine

/// Renewal of the certificates that kubeadm issues for one year, and of kubelet's own, which kubelet renews itself as
/// long as it can reach an API server.
extension Kubeadm {
    static let bootstrapKubeconfig = "/etc/kubernetes/bootstrap-kubelet.conf"
    /// The minimum remaining validity of kubelet's certificate. kubelet rotates it with 10 to 30 % of a year left, so
    /// less than this means that rotation has failed.
    private static let minimumKubeletValidity = Duration.seconds(30 * 86_400)

    /// The certificate that kubelet rotates. It comes before kubelet's kubeconfig, which refers to this file once it
    /// exists.
    static let kubeletFile = "/var/lib/kubelet/pki/kubelet-client-current.pem"
    private static let kubelet = NodeCertificate("kubelet", kubeletFile, kubeletKubeconfig)
    /// A worker's renewed certificate must be valid for longer than this, or the agent would renew it again at once.
    private static let minimumRenewedValidity = Duration.seconds(600)

    public func certificates(_ role: HostPool.Role) -> [NodeCertificate] {
        guard role == .controlPlane else { return [Self.kubelet] }
        let files = [
            "apiserver", "apiserver-kubelet-client", "apiserver-etcd-client", "front-proxy-client", "etcd/server",
            "etcd/peer", "etcd/healthcheck-client",
        ]
        let kubeconfigs = ["admin.conf", "super-admin.conf", "controller-manager.conf", "scheduler.conf"]
        return files.map { NodeCertificate($0, "\(Self.certificateDirectory)/\($0).crt") }
            + kubeconfigs.map { NodeCertificate($0, "/etc/kubernetes/\($0)") } + [Self.kubelet]
    }

    public func renewCertificates(_ node: NodeSpecification) throws -> [HostStep] {
        node.role == .controlPlane ? try renewCertificates(node, then: []) : renewWorkerKubelet
    }

    /// - Parameter others: The steps between the renewal and the restart of the control plane.
    func renewCertificates(_ node: NodeSpecification, then others: [HostStep]) throws -> [HostStep] {
        // With `--config`, kubeadm does not look for its configuration in an API server that may be down.
        let renew = HostStep("renew certificates", kubeadm("certs", "renew", "all", timeout: Self.stepTimeout))
        // kubelet restarts the container of a static pod after it exits. etcd keeps running: it reads its certificates
        // at every handshake (https://etcd.io/docs/v3.5/op-guide/security/), so the quorum is not at risk.
        let restart = Self.components.map { component in
            HostStep(
                "restart \(component)",
                .shell(Self.stop(component), timeout: Self.stepTimeout))
        }
        // Neither kubeadm nor kubelet syncs what it writes.
        return try files(node) + [renew, presentCrossCertificate, sync] + renewKubelet + keepOnlyEtcd(node) + others
            + restart + [sync]
    }

    public func regenerate(_ certificate: NodeCertificate) -> [HostStep]? {
        // A renewal replaces that of kubelet anyway. The others it renews only from a readable one.
        guard certificate.name != Self.kubelet.name else { return [] }
        let phase = certificate.name.hasSuffix(".conf") ? "kubeconfig" : "certs"
        let name = certificate.name.replacing(".conf", with: "").replacing("/", with: "-")
        let removals = (certificate.paths + [certificate.keyPath].compactMap(\.self)).map {
            HostStep("remove \($0)", .remove(path: $0))
        }
        return removals + [
            HostStep("create \(certificate.name)", kubeadm("init", "phase", phase, name, timeout: Self.stepTimeout))
        ]
    }

    /// Returns a script that stops the running containers of a component, by force if they take more than 30 seconds.
    static func stop(_ component: String) -> String {
        """
        set -eu
        export CONTAINERD_NAMESPACE=k8s.io
        is_running() { ctr tasks list | grep -q "^$1 .* RUNNING"; }
        ids=$(ctr containers list --quiet \
        'labels."io.kubernetes.pod.namespace"==kube-system,labels."io.kubernetes.container.name"==\(component)')
        for id in $ids; do
            is_running "$id" || continue
            ctr tasks kill "$id" || true
            for _ in $(seq 30); do is_running "$id" || continue 2; sleep 1; done
            ctr tasks kill --signal SIGKILL "$id" || ! is_running "$id"
        done
        """
    }

    /// Replaces kubelet's certificate, which `kubeadm certs renew` leaves alone. A renewal counts as done only when the
    /// host's first expiry has moved, so it has to cover every certificate. Until it expires, the certificate that
    /// kubelet has stored takes precedence over the one in its kubeconfig.
    private var renewKubelet: [HostStep] {
        [
            HostStep("remove kubelet's kubeconfig", .remove(path: Self.kubeletKubeconfig)),
            HostStep("remove kubelet's certificate", .remove(path: Self.kubeletFile)),
            HostStep(
                "create kubelet's kubeconfig",
                kubeadm("init", "phase", "kubeconfig", "kubelet", timeout: Self.stepTimeout)),
            HostStep("restart kubelet", .restartService(Self.kubeletService)), finalizeKubelet,
        ]
    }

    /// Makes kubelet's kubeconfig refer to the file that kubelet rotates. An embedded certificate would expire after a
    /// year and keep kubelet from starting.
    private var finalizeKubelet: HostStep {
        let finalize = "kubeadm init phase kubelet-finalize all --config \(Self.configurationPath)"
        return HostStep(
            "point kubelet's kubeconfig to its rotated certificate",
            .shell(
                "grep -q client-certificate-data \(Self.kubeletKubeconfig) || exit 0; "
                    + "for i in $(seq 60); do [ -e \(Self.kubeletFile) ] && exec \(finalize); sleep 1; done; exit 1",
                timeout: Self.stepTimeout),
            mayFail: true)
    }

    /// A worker has no CA, so its kubelet requests a certificate as it did when it joined.
    private var renewWorkerKubelet: [HostStep] {
        let copy = ["install", "-m", "600", Self.discoveryKubeconfig, Self.bootstrapKubeconfig]
        return [
            HostStep(
                "write the bootstrap credential", .run(copy, timeout: Self.stepTimeout),
                unless: kubeletCertificateIsValid),
            // kubelet uses the bootstrap credential only if it has no other.
            HostStep(
                "remove kubelet's kubeconfig", .remove(path: Self.kubeletKubeconfig),
                unless: kubeletCertificateIsValid),
            HostStep(
                "remove kubelet's certificate", .remove(path: Self.kubeletFile), unless: kubeletCertificateIsValid),
            HostStep("restart kubelet", .restartService(Self.kubeletService), unless: kubeletCertificateIsValid),
            HostStep(
                "wait for kubelet's certificate",
                .waitFor(
                    .certificateIsValid(Self.kubelet.paths, longerThan: Self.minimumRenewedValidity),
                    timeout: Self.stepTimeout)),
            sync,
            HostStep("remove the bootstrap credential", .remove(path: Self.bootstrapKubeconfig)),
        ]
    }

    private var kubeletCertificateIsValid: [HostCondition] {
        [.certificateIsValid(Self.kubelet.paths, longerThan: Self.minimumKubeletValidity)]
    }
}
