import CorbelAPI
import Testing

@testable import Revisions

@Suite("Architectures, agent mode and the support matrix")
struct PlatformTests {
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
        #expect(problem().hasSuffix("cannot install a system image"))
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
