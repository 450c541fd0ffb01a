import APIServer
import CorbelAPI
import Logging
import PKI
import ResourceClient
import ResourceStore
import Revisions
import TestSupport
import Testing

@testable import Hub

@Suite("Signatures of revisions")
struct RevisionSignerTests {
    private let clock = ManualClock()
    private let store = MemoryStore()

    /// Returns a client of a hub over the store.
    ///
    /// - Parameter signer: The hub's key; `nil` for a hub that does not sign revisions.
    private func hub(_ signer: Signer?) -> any ResourceClient {
        APIServer(
            .init(
                registry: .hub, authorizer: MastersAuthorizer(),
                plugins: signer.map { [RevisionAdmission(signer: $0)] } ?? [], version: "0"),
            store: store, clock: clock, random: CountedRandom()
        ).client(as: HubServer.systemUser)
    }

    private static func revision(_ sequence: Int) -> ClusterRevision {
        let content: JSONValue = [
            "clusterName": "edge", "distribution": "kubeadm", "kubernetesVersion": "1.34.0",
            "os": ["pack": "os", "version": "1.0.0", "image": "os:1"], "layers": [],
        ]
        return ClusterRevision(
            resolved: ResolvedRevision(spec: content), namespace: "default", epoch: 1, sequence: sequence)
    }

    private func isSigned(_ revision: ClusterRevision, by signer: Signer, as key: ObjectKey? = nil) throws -> Bool {
        try signer.verifier.isValid(
            Base64.decode(revision.objectSignature ?? "") ?? [], for: revision.signedBytes(as: key ?? revision.key))
    }

    @Test("A signature is valid only for the revision's own namespace and name")
    func signatureIsBoundToObjectKey() async throws {
        let signer = Signer()
        let client = hub(signer)
        _ = try await client.create(Namespace(name: "default"), by: "test")
        let revision = try await client.create(Self.revision(1), by: "test")
        #expect(try isSigned(revision, by: signer))
        #expect(try !isSigned(revision, by: signer, as: Self.revision(2).key))
        let elsewhere = ClusterRevision.key(namespace: "other", name: revision.name)
        #expect(try !isSigned(revision, by: signer, as: elsewhere))
        let spec = Base64.decode(revision.signature ?? "") ?? []
        #expect(try signer.verifier.isValid(spec, for: revision.signedBytes), "older agents check this one")
    }

    @Test("A hub with a new key signs the revisions of its predecessors again, once")
    func resignsOnceWithNewKey() async throws {
        let signer = Signer()
        let (older, former, client) = (hub(nil), hub(Signer()), hub(signer))
        _ = try await client.create(Namespace(name: "default"), by: "test")
        _ = try await older.create(Self.revision(1), by: "test")
        _ = try await former.create(Self.revision(2), by: "test")
        _ = try await client.create(Self.revision(3), by: "test")
        let before = try await client.list(ClusterRevision.self)
        #expect(try before.map { try isSigned($0, by: signer) } == [false, false, true])
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let resigner = RevisionSigner(
            client: client, key: try signer.verifier, time: clock, logger: logger, pageSize: 2)
        try await resigner.pass()
        let after = try await client.list(ClusterRevision.self)
        #expect(try after.allSatisfy { try isSigned($0, by: signer) })
        #expect(after.map(\.spec) == before.map(\.spec))
        #expect(after[2].resourceVersion == before[2].resourceVersion)
        try await resigner.pass()
        #expect(try await client.list(ClusterRevision.self).map(\.resourceVersion) == after.map(\.resourceVersion))
    }
}
