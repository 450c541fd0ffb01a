import CorbelAPI
public import HostStateMachine

/// Gives a node another address. The node keeps its name, its etcd member and its data.
///
/// The steps need no API server, and lead to the address of the specification from any other, so a rollback is the same
/// change once more.
extension Kubeadm {
    public var changesAddresses: Bool { true }

    public func prepareAddress(_ node: NodeSpecification) throws -> [HostStep] {
        // The leader sends a snapshot only to the URL that it knows. A member that needs one after its reboot could
        // not catch up far enough to propose the change. This fails if the host has lost its old address already.
        var early = updatePeerURL(node, through: "127.0.0.1", timeout: .seconds(15))
        early.mayFail = true
        return try writeAddress(node, beforeManifests: [early])
    }

    private func writeAddress(_ node: NodeSpecification, beforeManifests: [HostStep] = []) throws -> [HostStep] {
        var steps = try [invalidate(.address, node), clearApplied] + files(node)
        if node.role == .controlPlane {
            steps += try issueServerCertificates(node) + beforeManifests
            steps.append(HostStep("write the manifest of etcd", renderEtcd, onlyIf: Self.canRenderEtcd))
        }
        if node.runsAPIServer {
            steps.append(HostStep("write the manifests of the control plane", renderManifests))
            steps += ["controller-manager", "scheduler", "kubelet"].map { client in
                HostStep(
                    "point \(client) at \(node.localAPIServer)",
                    .set("server", to: "https://\(node.localAPIServer)", inKubeconfig: "/etc/kubernetes/\(client).conf")
                )
            }
        }
        return try steps + renderKubelet(node) + [installKubeletFiles] + removeRendered + [sync]
    }

    /// Returns the whole change, which is skipped on a node that has its address.
    func changeAddress(_ node: NodeSpecification) throws -> [HostStep] {
        let record = try record(of: .address, node)
        let update = updatePeerURL(node, through: node.urlHost, timeout: Self.stepTimeout)
        let member = node.role == .controlPlane ? [update, waitForEtcd(node)] : []
        let steps = try writeAddress(node) + [restartKubelet] + member + [confirm(.address, node)]
        return steps.skipped(if: [.fileIs(record)]).map { step in
            var step = step
            step.onlyIf.insert(.fileExists(record.path), at: 0)
            return step
        }
    }

    /// The other members cannot dial this one until they have its new URL. It can dial them, and that is enough to
    /// propose the change (https://etcd.io/docs/v3.6/op-guide/runtime-configuration/#update-advertise-peer-urls).
    private func updatePeerURL(_ node: NodeSpecification, through host: String, timeout: Duration) -> HostStep {
        let pki = Self.certificateDirectory + "/etcd"
        let script = """
            export ETCDCTL_ENDPOINTS='https://\(host):2379' ETCDCTL_CACERT=\(pki)/ca.crt
            export ETCDCTL_CERT=\(pki)/healthcheck-client.crt ETCDCTL_KEY=\(pki)/healthcheck-client.key
            until id=$(etcdctl endpoint status | cut -d , -f 2 | tr -d ' ') && [ -n "$id" ] &&
                etcdctl member update "$id" --peer-urls='https://\(node.urlHost):2380'
            do sleep 2; done
            """
        return HostStep("give the etcd member its new peer URL", .shell(script, timeout: timeout))
    }
}
