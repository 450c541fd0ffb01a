import ClusterControllers
import CorbelAPI
import Distributions
import Effects
import Logging
import PKI
import ResourceClient

/// Publishes the credentials for joining hosts, on the host that leads a site: the Secret `<cluster>-join` with an
/// entry for each role. The certificate is short-lived, and is renewed in time.
struct JoinPublisher: Sendable {
    /// The time between two passes.
    private static let interval = Duration.seconds(2)

    let namespace: String
    let effects: HostEffects
    let site: any ResourceClient
    let logger: Logger

    /// Runs until it is cancelled.
    func run() async throws {
        var errors = RepeatedErrors()
        while true {
            do {
                for cluster in try await site.list(EdgeCluster.self, namespace: namespace) {
                    try await publish(for: cluster)
                }
                errors.clear(for: "join material")
            } catch {
                try Task.checkCancellation()
                // Do not rethrow: a local failure must not stop the site's controllers.
                let isNew = errors.isNew(error, of: "join material")
                logger.log(
                    level: isNew ? .warning : .debug, "cannot publish join material", metadata: ["error": "\(error)"])
            }
            try await effects.time.sleep(for: Self.interval)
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
        logger.notice("published join material", metadata: ["cluster": "\(cluster.name)"])
    }

    /// Whether the published certificate is not due for renewal yet. Returns `false` for material that
    /// this version cannot read: a newer leader may have written it before it was rolled back.
    private func isFresh(_ secret: Secret) -> Bool {
        guard let bytes = secret.encodedData[HostPool.Role.worker.rawValue].flatMap(Base64.decode),
            let json = try? JSONValue(parsing: bytes), let material = try? JoinMaterial(json: json),
            let info = try? CertificateInfo(pem: PEM(bytes: material.certificate))
        else { return false }
        return !info.validity.isDueForRenewal(at: effects.time.now)
    }

    private func secret(over present: Secret?, _ name: String, _ cluster: EdgeCluster) async throws -> Secret {
        let source = try await effects.files.installedDistribution().joinMaterial
        let kubeconfig = try await ClusterCredential(effects: effects).issueBootstrapper(with: source.credentialCommand)
        let worker = JoinMaterial(kubeconfig, files: [])
        let controlPlane = JoinMaterial(kubeconfig, files: try await controlPlaneFiles(of: source))
        var secret = present ?? Secret(namespace: namespace, name: name)
        secret.labels[WellKnown.clusterName] = cluster.name
        if present == nil { secret.type = clusterSecretType }
        secret.encodedData = [
            HostPool.Role.worker.rawValue: Base64.encode(worker.json.encoded),
            HostPool.Role.controlPlane.rawValue: Base64.encode(controlPlane.json.encoded),
        ]
        return secret
    }

    private func controlPlaneFiles(of source: JoinMaterialSource) async throws -> [JoinMaterial.File] {
        var found: [JoinMaterial.File] = []
        for file in source.controlPlaneFiles {
            let path = "\(source.directory)/\(file.path)"
            guard try await effects.files.exists(path) else { continue }
            let content = try await effects.files.read(path, limit: 64 << 10)
            found.append(JoinMaterial.File(path: file.path, content: content, mode: file.mode))
        }
        return found
    }
}
