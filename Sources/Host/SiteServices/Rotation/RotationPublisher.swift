import ClusterControllers
import Components
import CorbelAPI
import Distributions
import Effects
import HostStorage
import Logging
import PKI
import ResourceClient

/// Creates the keys of a `CARotation` on the host that leads a site, as soon as an update proposes its first step, and
/// publishes them in a Secret with an entry for each role. The hub never sees them.
struct RotationPublisher: Component {
    let name = "CA rotation"
    let interval: Duration? = .seconds(5)

    let namespace: String
    let effects: HostEffects
    let site: any ResourceClient
    let logger: Logger
    /// The revisions that start no rotation, or whose keys are published. A revision is large, and never changes.
    var handled: Set<String> = []

    mutating func reconcile() async throws {
        for cluster in try await site.list(EdgeCluster.self, namespace: namespace) {
            handled.formIntersection(cluster.openUpdates)
            for name in cluster.openUpdates where !handled.contains(name) {
                guard let revision = try await site.find(ClusterRevision.self, namespace: namespace, name: name) else {
                    continue
                }
                let point = revision.settings.caRotation
                if point.step == .trust { try await publish(generation: point.generation, of: cluster) }
                handled.insert(name)
            }
        }
    }

    private func publish(generation: Int, of cluster: EdgeCluster) async throws {
        let name = ObjectName.rotationSecret(cluster.name)
        let present = try await site.find(Secret.self, namespace: namespace, name: name)
        let published = present?.document(HostPool.Role.controlPlane.rawValue).flatMap(RotationKeys.init(json:))
        if published?.generation == generation { return }
        let directory = try await effects.files.installedDistribution().joinMaterial.directory
        let read = { (file: String) in try await effects.files.read("\(directory)/\(file)", limit: 256 << 10) }
        // Somebody may have deleted the Secret, after hosts have got its keys.
        let stored = (try? JSONValue(parsing: await read(RotationKeys.file))).flatMap(RotationKeys.init(json:))
        let keys =
            if let stored, stored.generation == generation {
                stored
            } else {
                try await RotationKeys(
                    generation: generation, now: effects.time.now, random: effects.random, read: read)
            }
        var secret = present ?? Secret(namespace: namespace, name: name)
        secret.labels[WellKnown.clusterName] = cluster.name
        secret.encodedData = [
            HostPool.Role.controlPlane.rawValue: Base64.encode(keys.json.encoded),
            HostPool.Role.worker.rawValue: Base64.encode(keys.ofWorker.json.encoded),
        ]
        if present == nil { secret.type = clusterSecretType }
        _ =
            present == nil
            ? try await site.create(secret, by: "corbel-agent") : try await site.update(secret, by: "corbel-agent")
        logger.notice("published the keys of a CA rotation", metadata: ["generation": "\(generation)"])
    }
}

extension RotationKeys {
    /// Creates successors of the CAs and keys that a control-plane host uses.
    ///
    /// - Parameter read: Returns the content of one of the distribution's `controlPlaneFiles`.
    init(
        generation: Int, now: Timestamp, random: some RandomSource, read: (String) async throws -> [UInt8]
    ) async throws {
        // The first value of a bundle is the one in use.
        func first(_ file: String) async throws -> PEM {
            PEM(bytes: try await read(file)).blocks.first ?? PEM(text: "")
        }
        var (old, new): ([String: String], [String: String]) = ([:], [:])
        for name in Self.cas {
            let (certificate, key) = ("\(name).crt", "\(name).key")
            let (oldCertificate, oldKey) = (try await first(certificate), try await first(key))
            let ca = try CertificateAuthority(certificate: oldCertificate, privateKey: oldKey)
            let stem = ca.info.subject.commonName.replacing(/-rotation-\d+$/, with: "")
            let next = try ca.successor(commonName: "\(stem)-rotation-\(generation)", now: now, random: random)
            (old[certificate], old[key]) = (oldCertificate.text, oldKey.text)
            (new[certificate], new[key]) = (next.certificate.text, try next.privateKey.text)
            guard name == "ca" else { continue }
            old[Self.crossCertificate] = try next.crossSign(ca, now: now, random: random).text
            new[Self.crossCertificate] = try ca.crossSign(next, now: now, random: random).text
        }
        (old["sa.key"], old["sa.pub"]) = (try await first("sa.key").text, try await first("sa.pub").text)
        let signer = try await PrivateKey(pem: first("sa.key")).successor()
        (new["sa.key"], new["sa.pub"]) = (try signer.pem.text, try signer.publicKey.text)
        let encryption = try JSONValue(parsing: try await read(Hardening.encryptionFile))
        guard let key = Hardening.encryptionKeys(in: encryption).first else {
            throw StatusError(.invalid, "\(Hardening.encryptionFile) has no key")
        }
        let next: JSONValue = [
            "name": .string("corbel-\(generation + 1)"), "secret": .string(Base64.encode(random.bytes(32))),
        ]
        (old[Hardening.encryptionFile], new[Hardening.encryptionFile]) = (key.encodedText, next.encodedText)
        self.init(generation: generation, old: old, new: new)
    }
}
