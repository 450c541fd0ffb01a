import ControlLoop
import CorbelAPI
import HubSync
import Testing

@Suite("The site properties of a host without a cluster")
struct HostSiteReconcilerTests {
    private struct World {
        var host = EdgeHost(namespace: "default", name: "m1")
        var cluster = EdgeCluster(namespace: "default", name: "shop")
        var secrets: [Secret] = []

        init() {
            host.site.ntpServers = ["a"]
            host.siteReport = SiteReport()
        }

        var task: HostTask? { host.siteStatus.task }

        /// Reconciles, and returns the reason of the condition.
        @discardableResult
        mutating func settle() -> ConditionReason? {
            let snapshot = Snapshot([Unstructured(host), Unstructured(cluster)] + secrets.map { Unstructured($0) })
            let outcome = HostSiteReconciler { _ in [1] }.reconcile(host.key, in: snapshot, now: Timestamp(seconds: 0))
            if case .updateStatus(let written)? = outcome.mutations.first { host = EdgeHost(written) }
            return host.condition(.siteApplied)?.reason
        }

        /// Gives the host its task, and lets it succeed.
        mutating func apply() {
            settle()
            let id = task?.parameters.site ?? ""
            host.siteReport?.id = id
            #expect(settle() == .applied && task == nil)
        }
    }

    @Test("A failed task is repeated only on request")
    func doesNotRepeatFailure() throws {
        var world = World()
        #expect(world.settle() == .trying)
        let id = try #require(world.task?.id)
        world.host.siteReport?.task = HostTaskStatus(json: [
            "id": .string(id), "phase": "Failed", "reason": "SitePropertiesFailed", "message": "no route",
        ])
        #expect([world.settle(), world.settle()] == [.rolledBack, .rolledBack] && world.task == nil)
        #expect(world.host.condition(.siteApplied)?.message.hasPrefix("no route") == true)
        world.host.annotations[SiteAssignment.retryAnnotation] = "1"
        #expect(world.settle() == .trying && world.task?.id != id)
    }

    @Test("A hub from a backup does not hand out its old properties")
    func keepsNewerProperties() {
        var world = World()
        world.apply()
        world.host.siteReport?.id = "newer"
        #expect(world.settle() == .drifted && world.task == nil)
    }

    @Test("A member gets no task beside its cluster's updates, and a paused cluster holds back its other hosts")
    func leavesMembersAlone() {
        var (member, claimed) = (World(), World())
        member.host.siteReport?.isMember = true
        #expect(member.settle() == nil && member.task == nil)
        member.host.siteReport?.local = ["proxy"]
        #expect(member.settle() == .drifted)
        claimed.host.consumerCluster = "shop"
        claimed.cluster.isPaused = true
        #expect(claimed.settle() == .paused && claimed.task == nil)
    }

    @Test("New credentials are a new task, and are in no status")
    func followsCredentials() {
        var world = World()
        world.host.site.json["proxy"] = ["httpProxy": "http://p:1", "credentialsFrom": ["name": "proxy"]]
        #expect(world.settle() == .credentialsMissing)
        var secret = Secret(namespace: "default", name: "proxy")
        for password in ["hunter@1", "hunter@2"] {
            secret.encodedData = ["username": "ada", "password": password].mapValues { Base64.encode(Array($0.utf8)) }
            world.secrets = [secret]
            #expect(world.settle() == .trying && !world.host.json.encodedText.contains("hunter"))
            let proxy = DesiredSite(of: world.host, in: nil).assignment(among: [secret])?.properties.json["proxy"]
            #expect(proxy == ["httpProxy": .string("http://ada:\(password.replacing("@", with: "%40"))@p:1")])
            world.apply()
        }
    }

    @Test("Clusters of the same name in two projects have different overlays")
    func separatesOverlays() {
        var world = World()
        world.host.consumerCluster = "shop"
        world.host.consumer?.overlayAddress = "10.9.0.2"
        world.settle()
        let ids = ["a", "b"].compactMap { project -> Int? in
            var cluster = EdgeCluster(namespace: project, name: "shop")
            cluster.network = NetworkSpec(json: ["overlay": ["cidr": "10.9.0.0/29"]])
            return DesiredSite(of: world.host, in: cluster).assignment(among: [])?.overlay?.id
        }
        #expect(Set(ids).count == 2)
    }
}
