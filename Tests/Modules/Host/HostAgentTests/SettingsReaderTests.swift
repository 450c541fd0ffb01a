import CloudConfigRunner
import CorbelAPI
import Effects
import HostStateMachine
import KubeClient
import PKI
import Revisions
import Synchronization
import TestSupport
import Testing

@testable import HostAgent
@testable import HostStorage

@Suite("Settings of a host")
struct SettingsReaderTests {
    /// An owner whose revisions each have a stage named after them. It can be unreachable.
    private final class FakeOwner: Sendable {
        let isReachable = Mutex(true)
        let distribution = Mutex("kubeadm")
        let signer = Mutex(Signer())
        /// The keys in the cluster's spec. Every revision has the key `old`.
        let allowedKeys = Mutex(["old", "new"])
        /// The revision that it returns for every name; `nil` for the right one.
        let replayed = Mutex<String?>(nil)

        func response(_ request: HTTPRequest) throws -> HTTPResponse {
            guard isReachable.withLock({ $0 }) else { throw StatusError(.serviceUnavailable, "no connection") }
            let name = request.url.split(separator: "/").last.map(String.init) ?? ""
            if request.url.contains("/secrets/") {
                let value: JSONValue = [
                    "cluster": "edge", "role": "worker", "mode": "Join",
                    "access": ["sshAuthorizedKeys": JSONValue(allowedKeys.withLock { $0 })],
                ]
                return HTTPResponse([
                    "apiVersion": "v1", "kind": "Secret", "metadata": ["name": .string(name)],
                    "data": ["value": .string(Base64.encode(value.encoded))],
                ])
            }
            var revision = ClusterRevision(namespace: "default", name: replayed.withLock { $0 } ?? name)
            let stages: JSONValue = ["network": [["name": .string(revision.name)]]]
            revision.spec = [
                "clusterName": "edge", "distribution": .string(distribution.withLock { $0 }),
                "layers": [["type": "os", "valuesTree": ["stages": stages]]],
                "settings": ["sshAuthorizedKeys": ["old"]],
            ]
            let content = revision.signedBytes(as: revision.key)
            revision.objectSignature = Base64.encode(try signer.withLock { try $0.sign(content) })
            return HTTPResponse(revision.json)
        }
    }

    private static func state(_ revision: String) -> HostState {
        HostState(revision: revision, osVersion: "1", osImage: "os:1", osDigest: "", kubernetesVersion: "1.34.1")
    }

    private func reader(_ owner: FakeOwner, trusting key: SignatureVerifier? = nil) throws -> SettingsReader {
        let host = try TestHost { try owner.response($0) }
        let client = KubeClient(server: "https://hub.example", httpClient: host.httpClient, registry: .hub)
        return SettingsReader(
            configuration: host.configuration,
            record: StateStore(directory: "/var/lib/corbel", files: host.files),
            owner: { (client, "default", key) })
    }

    @Test("While nobody decrypts its Secret, a host uses only the copy of the same revision, and says why")
    func reportsEncryptedSettings() async throws {
        var reader = try reader(FakeOwner())
        _ = try await reader.node(for: Self.state("edge-1"))
        reader.decrypt = { _ in throw StatusError(.serviceUnavailable, "port 7444 is closed") }
        let node = try await reader.node(for: Self.state("edge-1"))
        #expect(stage(node) == "edge-1" && node?.credentialProblem?.hasSuffix("port 7444 is closed") == true)
        await #expect(throws: HostFailure.self) { try await reader.node(for: Self.state("edge-2")) }
        await #expect(throws: HostFailure.self) { try await reader.fetchAccess() }
    }

    /// Returns the revision whose stages the host has.
    private func stage(_ node: NodeSettings?) -> String? {
        node?.stages.profile?["network"]?.arrayValue?.first?["name"]?.stringValue
    }

    @Test("A new key waits for its revision, and a removed one does not return with a rollback")
    func limitsAccessInAllCopies() async throws {
        let owner = FakeOwner()
        let reader = try reader(owner)
        for revision in ["r1", "r2"] { _ = try await reader.node(for: Self.state(revision)) }
        #expect(try await reader.lastNode()?.administratorKeys == ["old"])
        owner.allowedKeys.withLock { $0 = ["new"] }
        try await reader.save(access: try #require(try await reader.fetchAccess()))
        #expect(try await reader.lastNode()?.administratorKeys == [])
        owner.isReachable.withLock { $0 = false }
        #expect(try await reader.node(for: Self.state("r1"))?.administratorKeys == [])
    }

    @Test("A host whose owner is unreachable rolls back to its earlier settings, whatever it has had since")
    func rollsBackOffline() async throws {
        let owner = FakeOwner()
        let reader = try reader(owner)
        #expect(stage(try await reader.node(for: Self.state("r1"))) == "r1")
        #expect(stage(try await reader.node(for: Self.state("r2"))) == "r2")
        owner.isReachable.withLock { $0 = false }
        #expect(stage(try await reader.node(for: Self.state("r1"))) == "r1")
        #expect(stage(try await reader.lastNode()) == "r1", "periodic stages follow the settings that the host has")
        #expect(stage(try await reader.node(for: Self.state("r2"))) == "r2")
        #expect(stage(try await reader.node(for: Self.state("r1"))) == "r1")
    }

    @Test("Prepared settings of a new revision are available while the owner is unreachable")
    func usesPrefetchedSettingsOffline() async throws {
        let owner = FakeOwner()
        let reader = try reader(owner)
        _ = try await reader.node(for: Self.state("r1"))
        try await reader.prepare(for: Self.state("r2"))
        #expect(stage(try await reader.lastNode()) == "r1")
        owner.isReachable.withLock { $0 = false }
        #expect(stage(try await reader.node(for: Self.state("r2"))) == "r2")
        #expect(
            stage(try await reader.node(for: Self.state("r3"))) == "r2",
            "while the owner is unreachable, the settings stay as they are")
        #expect(stage(try await reader.node(for: Self.state("r2"))) == "r2")
    }

    @Test("Settings from the owner replace copies that the disk has damaged")
    func damagedCopies() async throws {
        let owner = FakeOwner()
        let reader = try reader(owner)
        for name in ["settings.json", "next-settings.json"] {
            try await reader.record.files.writeDurably("/var/lib/corbel/\(name)", Array("{\"rev".utf8), mode: 0o600)
        }
        #expect(stage(try await reader.node(for: Self.state("r1"))) == "r1")
        #expect(stage(try await reader.lastNode()) == "r1")
        try await reader.prepare(for: Self.state("r2"))
        owner.isReachable.withLock { $0 = false }
        #expect(stage(try await reader.node(for: Self.state("r2"))) == "r2")
    }

    @Test("A host that has lost the CA of the hosts' certificates waits for it, and changes nothing until then")
    func waitsForLostHostCA() async throws {
        let reader = try reader(FakeOwner())
        _ = try await reader.node(for: Self.state("r1"))
        let registration = Array(#"{"namespace": "default", "name": "host-1"}"#.utf8)
        try await reader.record.files.writeDurably(
            "/var/lib/corbel/identity/registration.json", registration, mode: 0o600)
        let failure = await #expect(throws: HostFailure.self) { _ = try await reader.node(for: Self.state("r2")) }
        #expect(failure?.kind == .unavailable)
        #expect(stage(try await reader.lastNode()) == "r1", "stages and a reset do not need it")
    }

    @Test("An unknown distribution is refused, and the host keeps its settings")
    func unknownDistribution() async throws {
        let owner = FakeOwner()
        let reader = try reader(owner)
        _ = try await reader.node(for: Self.state("r1"))
        owner.distribution.withLock { $0 = "next" }
        await #expect(throws: HostFailure(.invalid, "this agent does not know the distribution \"next\"")) {
            _ = try await reader.node(for: Self.state("r2"))
        }
        #expect(stage(try await reader.lastNode()) == "r1")
    }

    @Test("A host accepts settings from the hub only if their revision is signed with the key that it knows")
    func forgedRevision() async throws {
        let owner = FakeOwner()
        let reader = try reader(owner, trusting: try owner.signer.withLock { try $0.verifier })
        #expect(stage(try await reader.node(for: Self.state("r1"))) == "r1")
        owner.signer.withLock { $0 = Signer() }
        let error = await #expect(throws: StatusError.self) { _ = try await reader.node(for: Self.state("r2")) }
        #expect(error?.message.contains("r2 is not signed") == true)
        #expect(stage(try await reader.lastNode()) == "r1")
    }

    @Test("A host accepts no other signed revision in place of the one that its task names")
    func replayedRevision() async throws {
        let owner = FakeOwner()
        let reader = try reader(owner, trusting: try owner.signer.withLock { try $0.verifier })
        owner.replayed.withLock { $0 = "r1" }
        #expect(stage(try await reader.node(for: Self.state("r1"))) == "r1")
        let error = await #expect(throws: StatusError.self) { _ = try await reader.node(for: Self.state("r2")) }
        #expect(error?.message.contains("r2 is not signed") == true)
    }

    @Test("A host that has never had any settings has none")
    func hasNoSettingsInitially() async throws {
        let owner = FakeOwner()
        owner.isReachable.withLock { $0 = false }
        let node = try await reader(owner).node(for: Self.state("r1"))
        #expect(node == nil)
    }
}
