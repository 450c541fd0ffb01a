import CorbelAPI
import HostStateMachine

/// The steps that make an updated node equal to a new one, where `kubeadm upgrade` does not. That keeps kubelet's
/// arguments, the names in certificates and kube-proxy's configuration, and gives all kubelets one configuration.
extension Kubeadm {
    /// What is applied only if its own settings have changed, because that restarts or replaces something.
    ///
    /// Each has a file with the settings that are in effect. It is empty while they change, so that an interrupted
    /// change is repeated, forward or back.
    enum Part: String {
        case address, etcd, certificates
        case kubeProxy = "kube-proxy"
        case coreDNS = "coredns"
    }

    private static let scratch = stateDirectory + "/scratch"
    private static let scratchConfiguration = scratch + "/kubeadm.json"
    /// Matches the directories into which dry runs write.
    private static let dryRuns = "/etc/kubernetes/tmp/kubeadm-init-dryrun*"

    func record(of part: Part, _ node: NodeSpecification) throws -> HostFile {
        let values = try KubeadmValues(node).hardened
        let cluster = values.clusterConfiguration
        let settings: [JSONValue?] =
            switch part {
            case .address: [.string(node.address)]
            case .etcd:
                [cluster["etcd"], cluster["imageRepository"], cluster["featureGates"], .string(values.initPatches)]
            case .certificates:
                [
                    JSONValue(KubeadmConfiguration(node: node, values: values).certificateNames),
                    cluster["etcd", "local", "serverCertSANs"], cluster["etcd", "local", "peerCertSANs"],
                ]
            case .coreDNS: [.bool(installsCoreDNS(values))]
            case .kubeProxy: [values.kubeProxyConfiguration, .bool(installsKubeProxy(values: node.values))]
            }
        let text = JSONValue.array(settings.map { $0 ?? .null }).encodedText + "\n"
        return HostFile(path: "\(Self.stateDirectory)/\(part.rawValue)-applied.json", text: text, mode: 0o600)
    }

    func invalidate(_ part: Part, _ node: NodeSpecification) throws -> HostStep {
        let record = try record(of: part, node)
        return HostStep(
            "record that the settings of \(part.rawValue) are changing",
            .writeFile(HostFile(path: record.path, text: "", mode: record.mode)), unless: [.fileIs(record)])
    }

    func confirm(_ part: Part, _ node: NodeSpecification) throws -> HostStep {
        HostStep("record the settings of \(part.rawValue)", .writeFile(try record(of: part, node)))
    }

    /// Assumes that a part without a record has the layer's settings, as on a host that Corbel 0.1 has configured. So
    /// nothing restarts, and edits of kube-proxy's ConfigMap stay, until those settings change.
    func adopt(_ part: Part, _ node: NodeSpecification) throws -> HostStep {
        var step = try confirm(part, node)
        step.unless = [.fileExists(try record(of: part, node).path)]
        return step
    }

    /// Deletes what `prepareRendering` and the phases after it have written.
    var removeRendered: [HostStep] {
        let script = "rm -rf \(Self.scratch) \(Self.dryRuns)"
        return [HostStep("remove rendered files", .shell(script, timeout: HostStep.commandTimeout))]
    }

    private func prepareRendering(_ node: NodeSpecification) throws -> [HostStep] {
        let documents = KubeadmConfiguration(node: node, values: try KubeadmValues(node).hardened)
            .documents(withCertificatesIn: Self.scratch)
        let file = Self.file(at: Self.scratchConfiguration, with: documents, for: node)
        return removeRendered + [HostStep("write \(file.path)", .writeFile(file))]
    }

    private func render(_ words: String...) -> HostStep.Operation {
        .run(
            ["kubeadm", "init", "phase"] + words + ["--config", Self.scratchConfiguration], timeout: Self.stepTimeout)
    }

    // MARK: kubelet

    /// Renders kubelet's configuration and arguments from this host's values. That needs no API server.
    func renderKubelet(_ node: NodeSpecification) throws -> [HostStep] {
        try prepareRendering(node) + [HostStep("render kubelet's configuration", render("kubelet-start", "--dry-run"))]
    }

    /// Replaces each of kubelet's files atomically with the one from `renderKubelet`.
    ///
    /// The flags that cannot change stay as they are. Corbel 0.1 accepted changes of them, and never applied those.
    var installKubeletFiles: HostStep {
        let script = """
            set -eu
            cd \(Self.dryRuns)
            fixed='[-]-(\(FixedSetting.kubeletFlags.joined(separator: "|")))=[^ "]*'
            kept=$(grep -oE "$fixed" /var/lib/kubelet/kubeadm-flags.env | xargs)
            if [ -s /var/lib/kubelet/kubeadm-flags.env ] && [ "$kept" != "$(grep -oE "$fixed" *.env | xargs)" ]; then
                others=$(sed -E "s/$fixed//g; s/.$//" kubeadm-flags.env)
                printf '%s %s"\\n' "$others" "$kept" > kubeadm-flags.env
            fi
            for file in *config.yaml kubeadm-flags.env; do
                cp "$file" /var/lib/kubelet/.next
                sync /var/lib/kubelet/.next
                mv /var/lib/kubelet/.next "/var/lib/kubelet/$file"
            done
            """
        return HostStep("install kubelet's configuration", .shell(script, timeout: HostStep.commandTimeout))
    }

    /// `kubeadm join` fetches the configuration of the control plane's kubelets, from which this host's may differ.
    func adjustJoinedKubelet(_ node: NodeSpecification) throws -> [HostStep] {
        let marker = Self.scratch + "/unchanged"
        let script = """
            [ "$(cat \(Self.dryRuns)/config.yaml)" != "$(cat /var/lib/kubelet/config.yaml)" ] || touch \(marker)
            """
        let compare = HostStep("compare kubelet's configuration", .shell(script, timeout: HostStep.commandTimeout))
        let replace = try [installKubeletFiles] + removeFormerPolicies(node) + [restartKubelet]
        let steps = try renderKubelet(node) + [compare] + replace.skipped(if: [.fileExists(marker)]) + removeRendered
        return steps.skipped(if: [.fileExists(Self.appliedPath)])
    }

    // MARK: Certificates

    /// Issues the certificates whose names can be configured. The API server and etcd load them without a restart.
    func issueServerCertificates(_ node: NodeSpecification) throws -> [HostStep] {
        let pki = Self.certificateDirectory
        let names = ["apiserver", "etcd/server", "etcd/peer"]
        let link = """
            set -eu
            mkdir \(Self.scratch)/etcd
            for file in ca.crt ca.key etcd/ca.crt etcd/ca.key; do ln -s \(pki)/$file \(Self.scratch)/$file; done
            """
        // Clients that trust only the former CA need the cross-signed one from the first handshake on.
        let install = """
            set -eu
            cd \(Self.scratch)
            cross=\(pki)/\(RotationKeys.crossCertificate)
            [ ! -e $cross ] || cat $cross >> apiserver.crt
            sync
            mv apiserver.* \(pki)
            mv etcd/server.* etcd/peer.* \(pki)/etcd
            sync
            """
        var steps = try [invalidate(.certificates, node)] + prepareRendering(node)
        steps.append(HostStep("provide the CAs", .shell(link, timeout: HostStep.commandTimeout)))
        steps += names.map { HostStep("issue the certificate \($0)", render("certs", $0.replacing("/", with: "-"))) }
        steps.append(HostStep("install the certificates", .shell(install, timeout: Self.stepTimeout)))
        return steps.skipped(if: [.fileIs(try record(of: .certificates, node))])
    }

    // MARK: kube-proxy

    /// Each host replaces its own pod, so that a bad setting stops at the first one. The DaemonSet is left to
    /// `kubeadm upgrade`, which changes its version only after that of the last API server.
    func configureKubeProxy(_ node: NodeSpecification) throws -> [HostStep] {
        let script = """
            \(install("kube-proxy", unless: "daemonset/kube-proxy"))
            kubeadm init phase addon kube-proxy --print-manifest --config \(Self.configurationPath) |
                kubectl --kubeconfig=\(layout.adminKubeconfig) apply --server-side --force-conflicts \
            --field-manager=kubeadm --selector=app=kube-proxy --filename=-
            """
        let delete = [
            "kubectl", "--kubeconfig=\(Self.kubeletKubeconfig)", "delete", "pods", "--namespace=kube-system",
            "--selector=k8s-app=kube-proxy", "--field-selector=spec.nodeName=\(node.nodeName)", "--wait=false",
        ]
        var steps = [HostStep("wait for the API server", .waitFor(.apiServerReady, timeout: Self.stepTimeout))]
        if node.runsAPIServer {
            steps.append(HostStep("publish kube-proxy's configuration", .shell(script, timeout: Self.stepTimeout)))
        }
        steps.append(HostStep("replace this node's kube-proxy", .run(delete, timeout: Self.stepTimeout)))
        let all = try (installsKubeProxy(values: node.values) ? steps : []) + [confirm(.kubeProxy, node)]
        return all.skipped(if: [.fileIs(try record(of: .kubeProxy, node))])
    }

    /// Installs CoreDNS if the values have turned it on.
    func installCoreDNS(_ node: NodeSpecification) throws -> [HostStep] {
        guard node.runsAPIServer else { return [] }
        let record = try record(of: .coreDNS, node)
        let script = install("coredns", unless: "deployment/coredns")
        let step = HostStep("install CoreDNS", .shell(script, timeout: Self.stepTimeout))
        let steps = try (installsCoreDNS(KubeadmValues(node)) ? [step] : []) + [confirm(.coreDNS, node)]
        return steps.skipped(if: [.fileIs(record)])
    }

    private func installsCoreDNS(_ values: KubeadmValues) -> Bool {
        let skipped = values.initConfiguration["skipPhases"]?.stringList ?? []
        return values.clusterConfiguration["dns", "disabled"] != true
            && !skipped.contains { $0 == "addon" || $0 == "addon/coredns" }
    }

    /// Returns a script that installs an add-on, which `kubeadm upgrade` skips in a cluster that lacks it.
    private func install(_ addOn: String, unless workload: String) -> String {
        """
        set -e
        found=$(kubectl --kubeconfig=\(layout.adminKubeconfig) get -n kube-system \(workload) --ignore-not-found)
        [ -n "$found" ] || kubeadm init phase addon \(addOn) --config \(Self.configurationPath)
        """
    }
}
