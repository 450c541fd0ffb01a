public import CorbelAPI
import HostStateMachine

/// The steps of a `CARotation` on one host
/// (https://kubernetes.io/docs/tasks/tls/manual-rotation-of-ca-certificates/).
///
/// While hosts accept two CAs, each API server also presents its CA as signed by the other one. A client that trusts
/// only one of them, such as a pod that has not restarted yet, therefore reaches every API server.
extension Kubeadm {
    /// Exists from the first change of a file until every component uses the new files.
    private static let pendingPath = stateDirectory + "/rotation-pending"
    private static let previousKubeletFile = "/var/lib/kubelet/pki/corbel-previous.pem"

    public var rotatesCAs: Bool { true }

    public func rotate(_ node: NodeSpecification, to point: CARotation, with keys: RotationKeys) throws -> RotationPlan
    {
        let contents = keys.files(at: point)
        let wanted = contents.sorted { $0.key < $1.key }.map { Self.file($0.key, $0.value) }
        let copy = Self.file(RotationKeys.file, keys.json.encodedText)
        let retires = point.step == .complete && point.generation == keys.generation
        let (bundle, isControlPlane) = (contents["ca.crt"] ?? "", node.role == .controlPlane)
        let isUnfinished = HostCondition.fileExists(Self.pendingPath)
        func whileUnfinished(_ steps: [HostStep]) -> [HostStep] {
            steps.map { step in
                var step = step
                step.onlyIf.insert(isUnfinished, at: 0)
                return step
            }
        }

        var first = [HostStep("save the keys of the rotation", .writeFile(copy), unless: [.fileIs(copy)])]
        if retires, isControlPlane { first += encryptSecrets(with: keys) }
        let begin = HostStep.Operation.writeFile(HostFile(path: Self.pendingPath, content: []))
        first += wanted.map { HostStep("record that \($0.path) changes", begin, unless: [.fileIs($0)]) }
        let writes = wanted.map { HostStep("write \($0.path)", .writeFile($0)) }
        first += whileUnfinished(
            isControlPlane ? try restartControlPlane(node, after: writes) : writes + restartWorker(bundle: bundle))

        var last = node.runsAPIServer ? whileUnfinished(publish(bundle, of: node, retires: retires)) : []
        if node.isWitness { last = whileUnfinished(pointKubelet(at: node.balancer)) }
        // A worker's certificate from either CA is accepted until the rotation completes.
        if !isControlPlane, point.step == .use { last += replaceKubeletCertificate }
        last += whileUnfinished([HostStep("record that the keys are in use", .remove(path: Self.pendingPath))])
        return RotationPlan(isUnfinished: isUnfinished, first: first, last: last)
    }

    private static func file(_ name: String, _ text: String) -> HostFile {
        let isPublic = name.hasSuffix(".crt") || name.hasSuffix(".pub")
        return HostFile(path: "\(certificateDirectory)/\(name)", text: text, mode: isPublic ? 0o644 : 0o600)
    }

    /// Makes sure that no Secret needs the old key any more.
    private func encryptSecrets(with keys: RotationKeys) -> [HostStep] {
        func isAt(_ step: CARotation.Step) -> HostCondition {
            let files = keys.files(at: CARotation(generation: keys.generation, step: step))
            return .fileIs(Self.file(Hardening.encryptionFile, files[Hardening.encryptionFile] ?? ""))
        }
        let refusal = "echo 'this host has not taken the step Use' >&2; exit 1"
        return [
            HostStep(
                "check that the new key encrypts", .shell(refusal, timeout: HostStep.commandTimeout),
                unless: [isAt(.use), isAt(.complete)]),
            HostStep(
                "encrypt all Secrets with the new key", .rewriteSecrets(generation: keys.generation),
                unless: [isAt(.complete)]),
        ]
    }

    /// Appends the cross-signed CA to the API server's certificate, which kubeadm writes without it.
    var presentCrossCertificate: HostStep {
        let cross = "\(Self.certificateDirectory)/\(RotationKeys.crossCertificate)"
        let certificate = layout.serverCertificate
        return HostStep(
            "present the cross-signed CA", .concatenate([certificate, cross], into: certificate),
            onlyIf: [.fileHasContent(cross), .shell("[ $(grep -c 'BEGIN CERTIFICATE' \(certificate)) = 1 ]")])
    }

    /// No step needs an API server, and none fails if etcd stays down: a later step may have to repair its manifest.
    private func restartControlPlane(_ node: NodeSpecification, after writes: [HostStep]) throws -> [HostStep] {
        let quorum = HostStep(
            "wait until etcd keeps its quorum without this member",
            .waitFor(.datastoreKeepsQuorum(node.nodeName), timeout: Self.stepTimeout))
        // Unlike its certificates, etcd reads its CAs only when it starts.
        let etcd = [
            HostStep("restart etcd", .shell(Self.stop("etcd"), timeout: Self.stepTimeout)),
            HostStep(
                "wait for the etcd member to vote",
                .waitFor(.datastoreMemberVotes(node.nodeName), timeout: HostStep.commandTimeout), mayFail: true),
        ]
        return try [quorum] + writes + renewCertificates(node, then: etcd)
    }

    private func publish(_ bundle: String, of node: NodeSpecification, retires: Bool) -> [HostStep] {
        // Another API server may still sign the tokens of this host's pods with the old key.
        var steps =
            [waitForLocalAPIServer] + pointKubelet(at: node.localAPIServer) + [updateClusterInfo(bundle, of: node)]
        if retires {
            // The API servers add their CAs to this ConfigMap and never remove one, but they create it again.
            let name = "extension-apiserver-authentication"
            let delete = kubectl("delete", "configmap", name, "--namespace=kube-system", "--ignore-not-found")
            steps.append(HostStep("make aggregated API servers refuse the old CAs", delete))
        }
        return steps
    }

    /// `kubeadm join` takes the cluster's CAs from the ConfigMap `cluster-info`.
    private func updateClusterInfo(_ bundle: String, of node: NodeSpecification) -> HostStep {
        let cluster: JSONValue = [
            "server": .string("https://\(node.balancer)"),
            "certificate-authority-data": .string(Base64.encode(Array(bundle.utf8))),
        ]
        let kubeconfig: JSONValue = [
            "apiVersion": "v1", "kind": "Config", "clusters": [["name": "", "cluster": cluster]],
        ]
        let patch: JSONValue = ["data": ["kubeconfig": .string(kubeconfig.encodedText)]]
        return HostStep(
            "publish the CAs for joining hosts",
            kubectl(
                "patch", "configmap", "cluster-info", "--namespace=kube-public", "--type=merge",
                "--patch=\(patch.encodedText)"))
    }

    private func kubectl(_ words: String...) -> HostStep.Operation {
        .run(["kubectl", "--kubeconfig=\(layout.adminKubeconfig)"] + words, timeout: HostStep.commandTimeout)
    }

    private func restartWorker(bundle: String) -> [HostStep] {
        let data = Base64.encode(Array(bundle.utf8))
        return [
            HostStep(
                "give kubelet the CAs",
                .set("certificate-authority-data", to: data, inKubeconfig: Self.kubeletKubeconfig)),
            HostStep("restart kubelet", .restartService(Self.kubeletService)),
        ]
    }

    /// Makes a worker's kubelet request a certificate as it did when it joined, with its old one as the credential.
    private var replaceKubeletCertificate: [HostStep] {
        let isReplaced = HostCondition.certificateIsIssued([Self.kubeletFile], by: Self.clusterCA)
        let script = """
            set -eu
            umask 077
            [ ! -e \(Self.kubeletFile) ] || cp -L \(Self.kubeletFile) \(Self.previousKubeletFile)
            sed 's|\(Self.kubeletFile)|\(Self.previousKubeletFile)|' \(Self.kubeletKubeconfig) \
                > \(Self.bootstrapKubeconfig)
            sync
            rm -f \(Self.kubeletFile)
            """
        return [
            HostStep(
                "keep kubelet's certificate as its bootstrap credential", .shell(script, timeout: Self.stepTimeout),
                unless: [isReplaced]),
            HostStep("restart kubelet", .restartService(Self.kubeletService), unless: [isReplaced]),
            HostStep("wait for kubelet's new certificate", .waitFor(isReplaced, timeout: Self.stepTimeout)), sync,
            HostStep("remove the bootstrap credential", .remove(path: Self.bootstrapKubeconfig)),
            HostStep("remove kubelet's old certificate", .remove(path: Self.previousKubeletFile)),
        ]
    }
}
