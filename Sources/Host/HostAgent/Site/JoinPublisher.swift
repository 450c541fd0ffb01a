import ClusterControllers
import CorbelAPI
import Distributions
import Effects
import Logging
import PKI
import ResourceClient

/// Publishes the credentials for joining hosts, on the host that leads a site: the Secret `<cluster>-join` with an
/// entry for each role. The credential is short-lived, and is renewed in time.
struct JoinPublisher: Sendable {
    /// The time between two passes.
    private static let interval = Duration.seconds(2)
    private static let roles: [HostPool.Role] = [.worker, .controlPlane]

    let namespace: String
    /// This host's address within its site.
    let address: String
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
        let source = try await effects.files.installedDistribution().joinMaterial
        let hosts = try await tokenHolders(of: cluster, source)
        if let present, Self.roles.allSatisfy({ isFresh(present, $0, for: hosts[$0] ?? []) }) { return }
        var fresh = present ?? Secret(namespace: namespace, name: name)
        fresh.labels[WellKnown.clusterName] = cluster.name
        if present == nil { fresh.type = clusterSecretType }
        fresh.encodedData = try await entries(from: source, for: hosts)
        if present == nil {
            _ = try await site.create(fresh, by: "corbel-agent")
        } else {
            _ = try await site.update(fresh, by: "corbel-agent")
        }
        logger.notice("published join material", metadata: ["cluster": "\(cluster.name)"])
    }

    /// Returns the hosts that need a token, by their roles.
    private func tokenHolders(
        of cluster: EdgeCluster, _ source: JoinMaterialSource
    ) async throws -> [HostPool.Role: Set<String>] {
        guard case .token(let token) = source.credential else { return [:] }
        let anyHost: Set<String> = [JoinMaterial.Tokens.anyHost]
        guard token.isPerHost else { return [.worker: anyHost, .controlPlane: anyHost] }
        var hosts: [HostPool.Role: Set<String>] = [:]
        for machine in try await site.list(HostMachine.self, namespace: namespace)
        where machine.clusterName == cluster.name && !machine.hasJoined && !machine.isDeleting {
            hosts[machine.role, default: []].insert(machine.hostName)
        }
        return hosts
    }

    /// Whether the published credential is not due for renewal yet. Returns `false` for material that
    /// this version cannot read: a newer leader may have written it before it was rolled back.
    private func isFresh(_ secret: Secret, _ role: HostPool.Role, for hosts: Set<String>) -> Bool {
        guard let bytes = secret.encodedData[role.rawValue].flatMap(Base64.decode),
            let json = try? JSONValue(parsing: bytes), let material = try? JoinMaterial(json: json)
        else { return false }
        guard let tokens = material.tokens else {
            let info = try? CertificateInfo(pem: PEM(bytes: material.certificate))
            return info?.validity.isDueForRenewal(at: effects.time.now) == false
        }
        // A failed join may have used up a host's own token, and an earlier issuer may be gone.
        let lifetime = Duration.seconds(hosts.isSubset(of: [JoinMaterial.Tokens.anyHost]) ? 43_200 : 60)
        return tokens.issuer == address && Set(tokens.byHost.keys) == hosts
            && (Duration.zero..<lifetime).contains(effects.time.now - tokens.issuedAt)
    }

    private func entries(
        from source: JoinMaterialSource, for hosts: [HostPool.Role: Set<String>]
    ) async throws -> [String: String] {
        let files = try await controlPlaneFiles(of: source)
        let worker: JoinMaterial
        let controlPlane: JoinMaterial
        switch source.credential {
        case .kubeconfig(let command, _):
            let kubeconfig = try await ClusterCredential(effects: effects).issueBootstrapper(with: command)
            worker = JoinMaterial(kubeconfig, files: [])
            controlPlane = JoinMaterial(kubeconfig, files: files)
        case .token(let token):
            worker = JoinMaterial(try await issue(token.command + token.workerArguments, to: hosts[.worker]), files: [])
            controlPlane = JoinMaterial(try await issue(token.command, to: hosts[.controlPlane]), files: files)
        }
        return [
            HostPool.Role.worker.rawValue: Base64.encode(worker.json.encoded),
            HostPool.Role.controlPlane.rawValue: Base64.encode(controlPlane.json.encoded),
        ]
    }

    private func issue(_ command: [String], to hosts: Set<String>?) async throws -> JoinMaterial.Tokens {
        var tokens = JoinMaterial.Tokens(byHost: [:], issuer: address, issuedAt: effects.time.now)
        for host in (hosts ?? []).sorted() {
            let words = host == JoinMaterial.Tokens.anyHost ? command : command + [host]
            tokens.byHost[host] = try await ClusterCredential(effects: effects).issueToken(with: words)
        }
        return tokens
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
