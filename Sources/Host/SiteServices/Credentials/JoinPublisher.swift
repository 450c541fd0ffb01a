import ClusterControllers
import Components
import CorbelAPI
import Distributions
import Effects
import HostStorage
import Logging
import PKI
import ResourceClient

/// Publishes the credentials for joining hosts, on the host that leads a site: the Secret `<cluster>-join` with an
/// entry for each role. A credential is short-lived, is renewed in time, and admits only one host if the distribution
/// allows that.
struct JoinPublisher: Component {
    let name = "join material"
    /// The time between two passes.
    let interval: Duration? = .seconds(2)
    /// The same while the EdgeCluster does not change, since a pass lists all HostMachines.
    private static let idleInterval = Duration.seconds(10)
    /// The most hosts that have a credential at the same time. A Secret has room for about 190 certificates.
    private static let holderLimit = 100
    private static let roles: [HostPool.Role] = [.worker, .controlPlane]

    let namespace: String
    /// This host's address within its site.
    let address: String
    let effects: HostEffects
    let site: any ResourceClient
    let logger: Logger

    var last: (version: String, uptime: Duration)?

    mutating func reconcile() async throws {
        for cluster in try await site.list(EdgeCluster.self, namespace: namespace) {
            let now = effects.time.uptime
            if let last, last.version == cluster.resourceVersion, now - last.uptime < Self.idleInterval { continue }
            try await publish(for: cluster)
            last = (cluster.resourceVersion, now)
        }
    }

    private func publish(for cluster: EdgeCluster) async throws {
        let name = ObjectName.joinSecret(cluster.name)
        let present = try await site.find(Secret.self, namespace: namespace, name: name)
        let source = try await effects.files.installedDistribution().joinMaterial
        let machines = try await site.list(HostMachine.self, namespace: namespace)
            .filter { $0.clusterName == cluster.name }
        var entries: [String: String] = [:]
        for role in Self.roles {
            let published = present?.encodedData[role.rawValue]
            let (old, hosts) = (Self.tokens(in: published), holders(among: machines, role, source.credential))
            let new = try await tokens(of: hosts, role, source.credential, replacing: old)
            let files = role == .controlPlane ? try await controlPlaneFiles(of: source) : []
            entries[role.rawValue] = Base64.encode(JoinMaterial(new, files: files).json.encoded)
        }
        if present?.encodedData == entries { return }
        var fresh = present ?? Secret(namespace: namespace, name: name)
        fresh.labels[WellKnown.clusterName] = cluster.name
        if present == nil { fresh.type = clusterSecretType }
        fresh.encodedData = entries
        if present == nil {
            _ = try await site.create(fresh, by: "corbel-agent")
        } else {
            _ = try await site.update(fresh, by: "corbel-agent")
        }
        logger.notice("published join material", metadata: ["cluster": "\(cluster.name)"])
    }

    /// Returns `nil` for material that this version cannot read: a newer leader may have written it before it was
    /// rolled back.
    private static func tokens(in entry: String?) -> JoinMaterial.Tokens? {
        entry.flatMap(Base64.decode).flatMap { try? JoinMaterial(json: JSONValue(parsing: $0)).tokens }
    }

    /// Returns the hosts that need a credential. A host that lies about its state only gets one for its own name.
    private func holders(
        among machines: [HostMachine], _ role: HostPool.Role, _ credential: JoinMaterialSource.Credential
    ) -> Set<String> {
        var renews = role == .worker
        if case .token(let token) = credential {
            guard token.isPerHost else { return [JoinMaterial.Tokens.anyHost] }
            renews = false
        }
        let waiting = machines.filter { machine in
            let isEnding = machine.certificates?.ends(within: .seconds(3600), of: effects.time.now) ?? false
            return machine.role == role && (!machine.hasJoined && !machine.isDeleting || renews && isEnding)
        }
        // Hosts that are off must not use up the limit.
        let ordered = waiting.filter { $0.isProvisioned } + waiting.filter { !$0.isProvisioned }
        return Set(ordered.prefix(Self.holderLimit).map { $0.hostName })
    }

    /// Returns the credentials of these hosts, with the old ones that are not due for renewal.
    private func tokens(
        of hosts: Set<String>, _ role: HostPool.Role, _ credential: JoinMaterialSource.Credential,
        replacing old: JoinMaterial.Tokens?
    ) async throws -> JoinMaterial.Tokens {
        let (issuer, now) = (ClusterCredential(effects: effects), effects.time.now)
        var new = JoinMaterial.Tokens(byHost: [:], issuer: address, issuedAt: now)
        switch credential {
        case .kubeconfig(let command, _):
            let bundle = PEM(
                bytes: try await effects.files.read(effects.files.nodeLayout().clusterCA, limit: 256 << 10))
            let ca = bundle.blocks.first?.bytes
            new.byHost = (old?.byHost ?? [:]).filter {
                hosts.contains($0.key) && isFresh(certificate: $0.value, of: ca)
            }
            for host in hosts.sorted() where new.byHost[host] == nil {
                let words = command + ["--client-name=\(NodeAccess.userPrefix)\(host)"]
                new.byHost[host] = JoinMaterial.Certificate(try await issuer.issueBootstrapper(with: words)).text
            }
            if let old, old.byHost == new.byHost { return old }
        case .token(let token):
            // A failed join may have used up a host's own token, and an earlier issuer may be gone.
            let lifetime = Duration.seconds(hosts.isSubset(of: [JoinMaterial.Tokens.anyHost]) ? 43_200 : 60)
            if let old, old.issuer == address, Set(old.byHost.keys) == hosts,
                (Duration.zero..<lifetime).contains(now - old.issuedAt)
            {
                return old
            }
            let command = token.command + (role == .worker ? token.workerArguments : [])
            for host in hosts.sorted() {
                new.byHost[host] = try await issuer.issueToken(with: command + (token.isPerHost ? [host] : []))
            }
        }
        return new
    }

    /// - Parameter ca: The CA that signs now. A rotation ends what an earlier one has issued.
    private func isFresh(certificate text: String, of ca: [UInt8]?) -> Bool {
        guard let issued = JoinMaterial.Certificate(text: text), issued.caBundle == ca else { return false }
        let info = try? CertificateInfo(pem: PEM(bytes: issued.certificate))
        return info?.validity.isDueForRenewal(at: effects.time.now) == false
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
