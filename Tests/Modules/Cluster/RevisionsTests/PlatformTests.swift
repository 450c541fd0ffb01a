import CorbelAPI
import Testing

@testable import Revisions

@Suite("Architectures, agent mode and the support matrix")
struct PlatformTests {
    @Test(
        "A plan warns unless every part of a configuration is tested",
        arguments: [
            ("1.33.6", "bridge", "debian-12", Architecture.amd64, ""),
            ("1.33.6", "bridge", "debian-12", .arm64, "(preview):"),
            ("1.27.1", "bridge", "debian-12", .amd64, "(preview):"),
            ("1.33.6", "tigera-operator", "ubuntu-24.04", .amd64, "(preview):"),
            ("1.33.6", "weave", "debian-12", .amd64, "(unlisted):"),
            ("1.33.6", "bridge", "fedora-42", .amd64, "(unlisted):"),
        ] as [(String, String, String, Architecture, String)])
    func support(version: String, network: String, system: String, architecture: Architecture, level: String) {
        let fixture = RevisionFixture().with {
            $0["k8s"].packVersion = version
            $0["cni"].pack = network
            $0.layers.removeAll { $0.type == .csi }
        }
        var host = EdgeHost(namespace: "default", name: "h1")
        host.inventory.architecture = architecture
        var cluster = EdgeCluster(namespace: "default", name: "shop")
        cluster.pools = [HostPool(json: ["name": "all", "spares": ["h1"]])]
        let warnings = SupportMatrix.warnings(
            for: fixture.revision, in: cluster, osRelease: system, hosts: [host, host])
        let levels: [String] = warnings.map { String($0.message.split(separator: " ")[2]) }
        #expect(levels.joined() == level)
    }

    @Test("Neither FIPS mode nor a pod network without a pack is tested", arguments: [true, false], [true, false])
    func untestedOptions(isFIPS: Bool, hasPack: Bool) {
        let fixture = RevisionFixture().with {
            $0["cni"].pack = hasPack ? "bridge" : nil
            $0["cni"].name = "bridge"
            $0.layers.removeAll { $0.type == .csi }
        }
        var cluster = EdgeCluster(namespace: "default", name: "shop")
        cluster.isFIPS = isFIPS
        let warnings = SupportMatrix.warnings(for: fixture.revision, in: cluster, osRelease: "debian-12", hosts: [])
        #expect(warnings.isEmpty == (hasPack && !isFIPS))
    }

    @Test("A host needs a profile for its architecture and its mode")
    func mismatches() {
        var host = EdgeHost(namespace: "default", name: "h1")
        var target = RevisionFixture().revision
        func problem() -> String { Preflight.platformMismatch(of: host, with: target)?.message ?? "" }
        host.inventory.architecture = .arm64
        #expect(problem().hasSuffix("lacks an image"))
        target.arm64OSImage = target.osImage
        #expect(problem() == "")
        host.inventory.architecture = .amd64
        #expect(problem().hasSuffix("lacks an image"))
        host.inventory.installationPath = "/srv/edge"
        #expect(problem().hasSuffix("cannot install an OS image"))
        target.osImage = AgentMode.systemURI
        #expect(problem() == "")
        target.distribution = .canonical
        #expect(problem().hasSuffix("not supported"))
    }

    @Test("In agent mode, nothing repaves, and stages and reboots cannot be rolled back")
    func agentModePlan() {
        var old = RevisionFixture()
        old.image = AgentMode.systemURI
        #expect(old.changes { $0["os"].packVersion = "2.2.0" }.map(\.impact) == [.noOp])
        let new = old.with { $0["os"].values = .tree("stages.boot", [["name": "new"]]) }
        #expect(UpdatePlan(from: old.revision, to: new.revision, hosts: [], pools: []).irreversible.count == 2)
    }
}
