import CorbelAPI
import Effects
import ClusterControllers
import Logging
import PKI
import ResourceClient

/// Publishes the credentials for joining hosts, on the host that leads a site: the Secret `<cluster>-join` with an
/// entry for each role. The certificate is short-lived, and is renewed in time.
struct JoinPublisher: Sendable {
    /// The time between two passes, in real time, by which certificates expire.
    private static let interval = Duration.seconds(2)
    private static let directory = "/etc/kubernetes/pki"
    /// The files that all control-plane hosts share. Those of an authority that the distribution does not use are
    /// missing.
    private static let sharedFiles: [(path: String, mode: Int)] = [
        ("ca.crt", 0o644), ("ca.key", 0o600), ("sa.pub", 0o644), ("sa.key", 0o600), ("front-proxy-ca.crt", 0o644),
        ("front-proxy-ca.key", 0o600), ("etcd/ca.crt", 0o644), ("etcd/ca.key", 0o600),
    ]

    let namespace: String
    let effects: HostEffects
    let site: any ResourceClient
    let logger: Logger

    /// Runs until it is cancelled.
    func run() async throws {
        var refusals = LoggedRefusals()
        while true {
            do {
                for cluster in try await site.list(EdgeCluster.self, namespace: namespace) {
                    try await publish(for: cluster)
                }
                refusals.end(of: "join material")
            } catch {
                try Task.checkCancellation()
                // The leader stays the leader: a program or a disk that fails here must not affect the other hosts.
                let isNews = refusals.isNews(error, of: "join material")
                logger.log(level: isNews ? .warning : .debug, "join material: \(error)")
            }
            try await effects.realTime.sleep(for: Self.interval)
        }
    }

    private func publish(for cluster: EdgeCluster) async throws {
        let name = ObjectName.joinSecret(cluster.name)
        let present = try await site.find(Secret.self, namespace: namespace, name: name)
        if let present, isFresh(present) { return }
        let fresh = try await secret(over: present, name, cluster)
        if present == nil {
            _ = try await site.create(fresh, by: "corbel-agent")
        } else {
            _ = try await site.update(fresh, by: "corbel-agent")
        }
        logger.notice("published the join material of \(cluster.name)")
    }

    /// Whether the published certificate is not due for renewal yet, in real time. Returns `false` for material that
    /// this version cannot read: a newer leader may have written it before it was rolled back.
    private func isFresh(_ secret: Secret) -> Bool {
        guard let bytes = secret.json["data", "worker"]?.stringValue.flatMap(Base64.decode),
            let json = try? JSONValue(parsing: bytes), let material = try? JoinMaterial(json: json),
            let info = try? CertificateInfo(pem: PEM(bytes: material.certificate))
        else { return false }
        return !info.validity.isDueForRenewal(at: effects.realTime.now)
    }

    private func secret(over present: Secret?, _ name: String, _ cluster: EdgeCluster) async throws -> Secret {
        let kubeconfig = try await ClusterCredential(effects: effects).issueBootstrapper()
        let worker = JoinMaterial(kubeconfig, files: [])
        let controlPlane = JoinMaterial(kubeconfig, files: try await sharedFiles())
        var secret = present ?? Secret(namespace: namespace, name: name)
        secret.labels[WellKnown.clusterName] = cluster.name
        if present == nil { secret.type = clusterSecretType }
        secret.json["data"] = [
            "worker": .string(Base64.encode(worker.json.encoded)),
            "control-plane": .string(Base64.encode(controlPlane.json.encoded)),
        ]
        return secret
    }

    private func sharedFiles() async throws -> [JoinMaterial.File] {
        var found: [JoinMaterial.File] = []
        for file in Self.sharedFiles {
            let path = "\(Self.directory)/\(file.path)"
            guard try await effects.files.exists(path) else { continue }
            let content = try await effects.files.read(path, limit: 64 << 10)
            found.append(JoinMaterial.File(path: file.path, content: content, mode: file.mode))
        }
        return found
    }
}
