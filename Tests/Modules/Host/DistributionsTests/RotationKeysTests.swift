import CorbelAPI
import HostStateMachine
import Testing

@testable import Distributions

@Suite("The files of a CA rotation")
struct RotationKeysTests {
    private static func keys(_ generation: Int) -> RotationKeys {
        func set(_ name: String) -> [String: String] {
            [
                "ca.crt": name, "ca.key": name, "sa.pub": name, RotationKeys.crossCertificate: name,
                Hardening.encryptionFile: "\"\(name)\"",
            ]
        }
        return RotationKeys(generation: generation, old: set("o"), new: set("n"))
    }

    @Test(
        "A host accepts both keys before and after it changes the one that it uses",
        arguments: [(1, .complete, "o"), (2, .trust, "on"), (2, .use, "no"), (2, .complete, "n")]
            as [(Int, CARotation.Step, String)])
    func composesFiles(generation: Int, step: CARotation.Step, accepted: String) {
        let files = Self.keys(2).files(at: CARotation(generation: generation, step: step))
        let used = String(accepted.prefix(1))
        #expect(files["ca.crt"] == accepted && files["sa.pub"] == accepted && files["ca.key"] == used)
        #expect(files[RotationKeys.crossCertificate] == (accepted.count == 2 ? used : ""))
        let encryption = Hardening.encryptionConfiguration(keys: accepted.map { .string(String($0)) })
        #expect(files[Hardening.encryptionFile] == encryption)
    }

    @Test("The keys of the next rotation change nothing until a host gets its first step")
    func selectsKeys() {
        let (done, started) = (CARotation(generation: 1, step: .complete), CARotation(generation: 2, step: .trust))
        #expect(RotationKeys.select(for: done, published: Self.keys(2), stored: nil) == nil)
        #expect(RotationKeys.select(for: done, published: Self.keys(2), stored: Self.keys(1)) == Self.keys(1))
        #expect(RotationKeys.select(for: started, published: nil, stored: Self.keys(1)) == nil)
        #expect(RotationKeys.select(for: done, published: nil, stored: Self.keys(2)) == Self.keys(2))
    }

    @Test("Secrets are encrypted again before the old key goes, and a worker gets no key")
    func ordersSteps() throws {
        let node = NodeSpecification(
            clusterName: "shop", nodeName: "a", address: "10.0.0.11", role: .controlPlane, kubernetesVersion: "1.33.6",
            endpointHost: "10.0.0.10", podCIDR: "100.64.0.0/18", serviceCIDR: "100.64.64.0/18")
        func names(_ step: CARotation.Step) throws -> [String] {
            try Kubeadm().rotate(node, to: CARotation(generation: 1, step: step), with: Self.keys(1)).first.map(\.name)
        }
        let rewrite = "encrypt all Secrets with the new key"
        #expect(try names(.complete).prefix { !$0.hasPrefix("write ") }.contains(rewrite))
        #expect(try !names(.use).contains(rewrite))
        #expect(Self.keys(1).ofWorker.files(at: CARotation(generation: 1, step: .use)) == ["ca.crt": "no"])
    }
}
