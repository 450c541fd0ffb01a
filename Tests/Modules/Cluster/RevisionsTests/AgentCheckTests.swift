import CorbelAPI
import Testing

@testable import Revisions

@Suite("Plans with agents of other releases")
struct AgentCheckTests {
    private static let own = CorbelVersion.current

    private func revision(agent digit: Character?, os: Character = "a") -> ClusterRevision {
        func image(_ name: String, _ digit: Character) -> String {
            "r/\(name):1@sha256:" + String(repeating: digit, count: 64)
        }
        var fixture = RevisionFixture()
        fixture.image = image("os", os)
        fixture["os"].values = .tree("options.system.uri", .string(fixture.image))
        let agent = digit.map { image("agent", $0) }
        if let agent { fixture["os"].values["options", "agent", "uri"] = .string(agent) }
        var revision = fixture.revision
        revision.agentImage = agent
        return revision
    }

    private func plan(from old: ClusterRevision, to new: ClusterRevision) -> UpdatePlan {
        UpdatePlan(from: old, to: new, hosts: [PlannedHost(name: "h1", pool: "cp", role: .controlPlane)], pools: ["cp"])
    }

    @Test("Adding, changing and removing an agent image restart only the agent")
    func impact() {
        for (old, new) in [(nil, "b"), ("b", "c"), ("b", nil)] as [(Character?, Character?)] {
            let plan = plan(from: revision(agent: old), to: revision(agent: new))
            #expect(plan.impact == .agentRestart && plan.downtime?.contains("while its agent restarts") == true)
        }
    }

    private func findings(
        version: String = own, capabilities: [String], to target: ClusterRevision, joins: Bool = false
    ) -> [String] {
        var host = EdgeHost(namespace: "default", name: "h1")
        host.agentVersion = version
        host.agentCapabilities = capabilities
        host.os.digest = "sha256:" + String(repeating: "a", count: 64)
        return Preflight.outdatedAgents(
            on: [host], for: target, plan(from: revision(agent: nil), to: target),
            of: EdgeCluster(namespace: "default", name: "berlin"), joining: joins ? ["h1"] : []
        ).map(\.summary)
    }

    @Test("A field that a host's agent cannot act on blocks the plan")
    func needsCapability() {
        #expect(findings(capabilities: ["AgentImages"], to: revision(agent: "b")) == [])
        #expect(findings(capabilities: [], to: revision(agent: nil)) == [])
        #expect(
            findings(capabilities: [], to: revision(agent: "b")) == [
                "blocks: h1 runs the agent \(Self.own), which lacks the capability AgentImages "
                    + "that spec.agentImage needs"
            ])
    }

    @Test(
        "A change that an earlier agent would ignore needs a newer one",
        arguments: [
            ("clusterConfiguration.apiServer.certSANs", 1), ("joinConfiguration.nodeRegistration.kubeletExtraArgs", 1),
            ("kubeProxyConfiguration.mode", 1), ("kubeletConfiguration.maxPods", 0),
        ])
    func needsConvergence(path: String, count: Int) throws {
        var target = revision(agent: nil)
        let index = try #require(target.layers.firstIndex { $0.type == .k8s })
        target.layers[index].values = .tree("cluster.config.\(path)", "new")
        #expect(findings(capabilities: [], to: target).count == count)
        #expect(findings(capabilities: ["Convergence"], to: target) == [])
    }

    @Test("An unsupported agent is a risk, unless the change or the join replaces it", arguments: [true, false])
    func oldAgent(joins: Bool) {
        let isRisk = { (target: ClusterRevision) in
            findings(version: "unknown", capabilities: ["AgentImages"], to: target, joins: joins).count == 1
        }
        #expect(isRisk(revision(agent: nil)))
        #expect(!isRisk(revision(agent: "b")) && !isRisk(revision(agent: nil, os: "e")))
    }

    /// Returns the findings about signatures of a change that adds the agent image `b` to the OS image `a`.
    private func signatureFindings(
        os: String = "ours", agent: String = "ours", keys: [String] = ["ours"], joins: Bool = false,
        booted: Character = "0"
    ) -> [String] {
        func digest(_ digit: Character) -> String { "sha256:" + String(repeating: digit, count: 64) }
        var host = EdgeHost(namespace: "default", name: "h1")
        host.inventory.architecture = .amd64
        host.inventory.imageKeys = keys
        host.os.digest = digest(booted)
        var (old, new) = (revision(agent: nil), revision(agent: "b"))
        (old.name, new.name) = ("old", "new")
        let content = ContentCheck { $0.imageSigners = [digest("a"): os, digest("b"): agent] }
        return Preflight(
            of: plan(from: old, to: new), to: new, joining: joins ? ["h1"] : [],
            cluster: EdgeCluster(namespace: "default", name: "berlin"), hosts: [host], updates: [], revisions: [old],
            content: content, now: Timestamp(seconds: 0)
        ).findings.filter { $0.reason == .imageNotTrusted }.map(\.summary)
    }

    @Test("A new image that none of a host's keys has signed blocks the plan")
    func untrustedImage() {
        #expect(signatureFindings() == [] && signatureFindings(agent: "theirs", keys: []) == [])
        #expect(signatureFindings(agent: "") == ["blocks: r/agent:1 is not signed, but h1 trusts only ours"])
        #expect(
            signatureFindings(agent: "theirs") == [
                "blocks: r/agent:1 is signed with the key theirs, but h1 trusts only ours"
            ])
    }

    @Test("The image that the cluster runs is checked only for a joining host that has not booted it")
    func untrustedRunningImage() {
        #expect(signatureFindings(os: "theirs") == [])
        #expect(signatureFindings(os: "theirs", joins: true).count == 1)
        #expect(signatureFindings(os: "theirs", joins: true, booted: "a") == [])
    }

    @Test(
        "A hub supports the agents of its own minor version and of the one before",
        arguments: [
            ("0.3.9", AgentRelease.Skew.supported), ("0.2.0", .supported), ("0.1.9", .tooOld), ("0.4.0-rc.1", .tooNew),
            ("1.0.0", .tooNew), ("", .tooOld),
        ])
    func skew(version: String, skew: AgentRelease.Skew) {
        #expect(AgentRelease(version: version, capabilities: []).skew(toHub: "0.3.1") == skew)
        #expect(AgentRelease.supportedSeries(ofHub: "0.3.1") == ["0.2", "0.3"])
    }

    @Test("The next agent is checked against the hub, the revision and the OS image's own agent")
    func nextAgent() {
        let target = revision(agent: "b")
        func findings(_ agent: AgentRelease) -> [String] {
            let inventories = [
                target.osImage: ImageInventory { $0.agent = .current },
                target.agentImages[0]: ImageInventory { $0.agent = agent },
            ]
            return HostSoftware(of: target, on: .amd64, inventories: inventories).agentFindings.map(\.summary)
        }
        let all = AgentRelease.current.capabilities
        #expect(findings(.current) == [])
        #expect(
            findings(AgentRelease(version: "99.0.0", capabilities: all)).first?.contains("newer than the hub") == true)
        #expect(
            findings(AgentRelease(version: Self.own, capabilities: [])).first?.contains("lacks the capability") == true)
        #expect(
            findings(AgentRelease(version: "\(SemanticVersion(Self.own)?.series ?? "").0-0", capabilities: all)).first?
                .hasPrefix("warning:") == true)
    }
}
