import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import HubSync
import Testing

/// The writes of a single exchange, given the objects of hub and site.
@Suite struct LinkTests {
    private func cluster(_ change: (inout EdgeCluster) -> Void = { _ in }) -> EdgeCluster {
        var cluster = EdgeCluster(namespace: "site", name: "edge")
        cluster.finalizers = [Finalizer.edgeCluster]
        cluster.spec = ["profiles": [["name": "infra", "version": "1.0.0"]]]
        cluster.json["status"] = ["owner": "Site", "epoch": 2]
        change(&cluster)
        return cluster
    }

    private func update(
        _ phase: ClusterUpdate.Phase, _ change: (inout ClusterUpdate) -> Void = { _ in }
    ) -> ClusterUpdate {
        var update = ClusterUpdate(namespace: "site", name: "edge-2")
        update.spec = ["clusterName": "edge", "toRevision": "edge-2"]
        update.phase = phase
        change(&update)
        return update
    }

    private func exchange(hub: [any Resource], site: [any Resource]) -> LinkExchange {
        LinkExchange(hub: Snapshot(hub.map { Unstructured($0) }), site: Snapshot(site.map { Unstructured($0) }))
    }

    /// Returns the writes in order, such as `create EdgeCluster edge`.
    private func names(_ mutations: [Mutation]) -> [String] {
        mutations.map { mutation in
            switch mutation {
            case .create(let object): "create \(object.kind) \(object.name)"
            case .update(let object): "update \(object.kind) \(object.name)"
            case .updateStatus(let object): "status \(object.kind) \(object.name)"
            case .delete(let key, _, _): "delete \(key.kind.kind) \(key.name)"
            default: "\(mutation)"
            }
        }
    }

    @Test("A hub and a site that agree write nothing")
    func writesNothing() {
        let both: [any Resource] = [cluster(), update(.pendingApproval)]
        let exchange = exchange(hub: both, site: both)
        #expect(exchange.down.isEmpty && exchange.up.isEmpty)
    }

    @Test("An update follows a copy of the cluster that differs only in the way in which Kubernetes stores it")
    func acceptsStoredForm() {
        let original = cluster { $0.json["spec", "variables"] = ["ratio": 1.0, "share": 0.5, "proxy": .null] }
        let atSite = cluster { $0.json["spec", "variables"] = ["ratio": 1, "share": 0.5] }
        let exchange = exchange(hub: [original, update(.pendingApproval)], site: [atSite])
        #expect(names(exchange.down) == ["create ClusterUpdate edge-2"])
    }

    @Test("A cluster that the hub still owns is left to the importer")
    func ignoresUncommittedPivot() {
        let hub = cluster { $0.json["status", "owner"] = "Hub" }
        let site = cluster { $0.spec = [:] }
        let exchange = exchange(hub: [hub], site: [site])
        #expect(exchange.down.isEmpty && exchange.up.isEmpty)
    }

    @Test("The site's copy gets its finalizer, unless the copy is already being deleted")
    func addsFinalizer() throws {
        let first = exchange(hub: [cluster()], site: [cluster { $0.finalizers = [] }])
        #expect(names(first.down) == ["update EdgeCluster edge"])
        guard case .update(let atSite)? = first.down.first else { return }
        #expect(atSite.finalizers == [Finalizer.edgeCluster])
        let deleted = cluster { $0.json["metadata", "deletionTimestamp"] = "2026-01-01T00:00:00Z" }
        #expect(exchange(hub: [cluster()], site: [deleted]).down.isEmpty)
    }

    @Test("A cluster without its EdgeCluster at the site gets a new one, with the status that the site had reported")
    func recreatesCopy() {
        let original = cluster {
            $0.currentRevision = "edge-1"
            $0.json["status", "pendingReset"] = ["w"]
            $0.json["metadata", "deletionTimestamp"] = "2026-01-01T00:00:00Z"
        }
        var root = Cluster(namespace: "site", name: "edge")
        root.annotations = [Annotation.revision: "edge-1"]
        let first = LinkExchange(between: Snapshot([Unstructured(original)]), and: Snapshot([Unstructured(root)]))
        #expect(names(first.down) == ["create EdgeCluster edge"])
        guard case .create(let created)? = first.down.first else { return }
        #expect(created.finalizers == [Finalizer.edgeCluster] && !created.isDeleting && created.json["status"] == nil)
        #expect(created.annotation(Annotation.deleting) != nil, "the hub's deletion still applies")
        let second = exchange(hub: [original], site: [root, created])
        #expect(names(second.down) == ["status EdgeCluster edge"] && second.up.isEmpty)
        guard case .updateStatus(let written)? = second.down.first else { return }
        #expect(EdgeCluster(written).epoch == 2 && EdgeCluster(written).currentRevision == "edge-1")
        #expect(written.json["status", "pendingReset"] == ["w"])
        let importing = cluster { $0.json["status", "owner"] = "Hub" }
        #expect(exchange(hub: [importing], site: [root]).down.isEmpty, "the importer creates the copy")
    }

    @Test("A site whose EdgeCluster was deleted by force still receives the next update")
    func survivesForcedDeletion() throws {
        var world = TestWorld.running()
        let copy = world.clusterAtSite
        try world.site.perform(.delete(copy.key, uid: copy.uid, resourceVersion: copy.resourceVersion), now: world.now)
        world.run(rounds: 3)
        #expect(world.clusterAtSite.isDeleting && world.clusterAtSite.healthLevel == "Green")
        world.site.remove(copy.key)
        for _ in 0..<3 {
            let exchange = LinkExchange(between: world.hub.snapshot, and: world.site.snapshot)
            for mutation in exchange.down { try world.site.perform(mutation, now: world.now) }
        }
        #expect(!world.clusterAtSite.isDeleting && world.clusterAtSite.owner == .site)
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run(rounds: 120) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed, "\(world.waitReasons)")
    }

    @Test("Revisions are sent before the cluster, and an update only once the site's copy of the cluster is current")
    func ordersDownwardWrites() {
        var revision = ClusterRevision(namespace: "site", name: "edge-2")
        revision.spec = ["clusterName": "edge"]
        let changed = cluster { $0.json["spec", "variables"] = ["os": "2.0.0"] }
        let first = exchange(hub: [changed, revision, update(.pendingApproval)], site: [cluster()])
        #expect(names(first.down) == ["create ClusterRevision edge-2", "update EdgeCluster edge"])
        let second = exchange(hub: [changed, revision, update(.pendingApproval)], site: [changed, revision])
        #expect(names(second.down) == ["create ClusterUpdate edge-2"])
    }

    /// Returns the writes that a site accepts if it rejects those for which `isRejected` is `true`.
    private func accepted(
        _ exchange: LinkExchange, _ reason: StatusError.Reason = .invalid, unless isRejected: (Mutation) -> Bool
    ) -> [String] {
        var (left, accepted) = (exchange.down[...], [Mutation]())
        while let mutation = left.popFirst() {
            if isRejected(mutation) {
                left = exchange.remaining(of: left, after: StatusError(reason, "no"), to: mutation)
            } else {
                accepted.append(mutation)
            }
        }
        return names(accepted)
    }

    @Test("A revision that the site rejects blocks only the new updates that need it")
    func continuesAfterRejectedRevision() {
        func update(from: String, to: String, isAborted: Bool = false) -> ClusterUpdate {
            self.update(.pendingApproval) {
                ($0.name, $0.fromRevision, $0.toRevision) = (to, from, to)
                if isAborted { $0.json["spec", "aborted"] = true }
            }
        }
        let hub: [any Resource] = [
            cluster(), revision("edge-2"), revision("edge-3"), update(from: "edge-1", to: "edge-2"),
            update(from: "edge-2", to: "edge-3"), update(from: "edge-1", to: "edge-4"),
            update(from: "edge-1", to: "edge-5", isAborted: true),
        ]
        let site: [any Resource] = [cluster(), revision("edge-3"), update(from: "edge-1", to: "edge-5")]
        let exchange = exchange(hub: hub, site: site)
        let isRevision = { (mutation: Mutation) in mutation.target?.kind == ClusterRevision.groupKind }
        let others = ["create ClusterUpdate edge-4", "update ClusterUpdate edge-5"]
        #expect(accepted(exchange, unless: isRevision) == others)
        #expect(accepted(exchange, .serviceUnavailable, unless: isRevision).isEmpty, "the server is unavailable")
        let next = self.exchange(hub: hub, site: site + [revision("edge-2")])
        #expect(names(next.down) == ["create ClusterUpdate edge-2", "create ClusterUpdate edge-3"] + others)
    }

    @Test("A Secret that the site rejects blocks only the new revisions that need it, with their updates")
    func continuesAfterRejectedSecret() {
        var needing = revision("edge-2")
        let token = RevisionVariable(profile: "infra", name: "token", secret: .init(name: "registry", key: "token"))
        needing.json["spec", "variables"] = .array([token.json])
        let atSite = cluster {
            $0.json["spec", "variablesFrom"] = [["name": "registry"]]
            $0.json["spec", "userDataFrom"] = ["name": "cloud-init"]
        }
        let changed: [any Resource] = [
            Secret(namespace: "site", name: "edge-user-data"), Secret(namespace: "site", name: "registry"),
            needing, revision("edge-3"), update(.pendingApproval),
            update(.pendingApproval) { ($0.name, $0.toRevision) = ("edge-3", "edge-3") },
        ]
        func accepted(_ cluster: EdgeCluster, without secret: String) -> [String] {
            self.accepted(exchange(hub: [cluster] + changed, site: [atSite])) { $0.target?.name == secret }
        }
        #expect(
            accepted(atSite, without: "registry") == [
                "create Secret edge-user-data", "create ClusterRevision edge-3", "create ClusterUpdate edge-3",
            ])
        #expect(
            accepted(atSite, without: "edge-user-data") == [
                "create Secret registry", "create ClusterRevision edge-2", "create ClusterRevision edge-3",
                "create ClusterUpdate edge-2", "create ClusterUpdate edge-3",
            ], "only hosts that join need the user data")
        var paused = atSite
        paused.json["spec", "paused"] = true
        #expect(
            accepted(paused, without: "registry") == [
                "create Secret edge-user-data", "create ClusterRevision edge-3", "update EdgeCluster edge",
            ])
    }

    @Test("A site that rejects the cluster's spec keeps its own, and gets the deletion, the pools and the updates")
    func continuesAfterRejectedCluster() throws {
        let changed = cluster {
            $0.json["metadata", "generation"] = 7
            $0.json["spec", "novelty"] = "on"
            $0.json["status", "pools"] = [["name": "workers"]]
            $0.json["metadata", "deletionTimestamp"] = "2026-01-01T00:00:00Z"
        }
        let hub: [any Resource] = [changed, update(.pendingApproval)]
        var atSite = cluster()
        func next(_ isRejected: (EdgeCluster) -> Bool) -> [String] {
            accepted(exchange(hub: hub, site: [atSite])) { mutation in
                switch mutation {
                case .update(let object), .updateStatus(let object):
                    guard !isRejected(EdgeCluster(object)) else { return true }
                    atSite = EdgeCluster(object)
                default: break
                }
                return false
            }
        }
        let isNovel = { (cluster: EdgeCluster) in cluster.spec["novelty"] != nil }
        #expect(next { _ in true } == ["create ClusterUpdate edge-2"], "it rejects every change to the cluster")
        #expect(next(isNovel) == ["update EdgeCluster edge"])
        #expect(next(isNovel) == ["status EdgeCluster edge"])
        #expect(next(isNovel) == ["create ClusterUpdate edge-2"])
        #expect(atSite.annotation(Annotation.deleting) != nil && atSite.json["status", "pools"] != nil)
        #expect(
            atSite.annotation(Annotation.sourceGeneration) == nil, "its spec is not of the generation that it rejects")
        #expect(next { _ in false } == ["update EdgeCluster edge"])
        #expect(atSite.spec == changed.spec && atSite.annotation(Annotation.sourceGeneration) == "7")
    }

    @Test("The site reports the cluster before the update that led to its revision")
    func ordersUpwardWrites() {
        let runs = cluster { $0.json["status", "currentRevision"] = "edge-2" }
        let exchange = exchange(hub: [cluster(), update(.pendingApproval)], site: [runs, update(.completed)])
        #expect(names(exchange.up) == ["status EdgeCluster edge", "status ClusterUpdate edge-2"])
        #expect(exchange.down.isEmpty)
    }

    @Test("The generations that a site observes are not reported, since the original has others")
    func dropsObservedGeneration() {
        let done = update(.completed) { $0.observedGeneration = 1 }
        let first = exchange(hub: [cluster(), update(.progressing)], site: [cluster(), done])
        guard case .updateStatus(let written)? = first.up.first else {
            Issue.record("\(names(first.up))")
            return
        }
        #expect(written.json["status"] == ["phase": "Completed"])
        #expect(exchange(hub: [cluster(), written], site: [cluster(), done]).up.isEmpty)
    }

    @Test("A superseded update is sent to the site as a status, and only once")
    func sendsSuperseded() {
        let superseded = update(.superseded)
        let first = exchange(hub: [cluster(), superseded], site: [cluster(), update(.pendingApproval)])
        #expect(names(first.down) == ["status ClusterUpdate edge-2"])
        let second = exchange(hub: [cluster(), superseded], site: [cluster(), superseded])
        #expect(second.down.isEmpty && second.up.isEmpty)
        let approved = update(.superseded) { $0.json["spec", "approval"] = ["approved": true, "revision": "edge-2"] }
        let late = exchange(hub: [cluster(), approved], site: [cluster(), update(.pendingApproval)])
        #expect(names(late.down) == ["status ClusterUpdate edge-2"], "its site would start it before it is superseded")
    }

    @Test("The site deletes an update that awaits approval once the hub no longer has it, and no other update")
    func deletesWithdrawnUpdates() {
        let site = [cluster(), update(.pendingApproval)] as [any Resource]
        #expect(names(exchange(hub: [cluster()], site: site).down) == ["delete ClusterUpdate edge-2"])
        let approved = update(.pendingApproval) {
            $0.json["spec", "approval"] = ["approved": true, "revision": "edge-2"]
        }
        for left in [approved, update(.progressing), update(.completed)] {
            #expect(exchange(hub: [cluster()], site: [cluster(), left]).down.isEmpty)
        }
    }

    @Test("An approval is sent with the spec, and does not undo the site's progress")
    func sendsApproval() {
        let approved = update(.pendingApproval) { $0.json["spec", "approval"] = ["approved": true] }
        let exchange = exchange(hub: [cluster(), approved], site: [cluster(), update(.progressing)])
        #expect(names(exchange.down) == ["update ClusterUpdate edge-2"])
        #expect(names(exchange.up) == ["status ClusterUpdate edge-2"])
        guard case .update(let written) = exchange.down.first else { return }
        #expect(ClusterUpdate(written).phase == .progressing)
    }

    @Test("A site that has followed a later hub ignores an older one, and reports a wait")
    func ignoresOutdatedHub() {
        let old = cluster { $0.json["spec", "paused"] = true }
        let atSite = cluster { $0.json["status", "epoch"] = 3 }
        let exchange = exchange(hub: [old, update(.pendingApproval)], site: [atSite])
        #expect(exchange.down.isEmpty)
        #expect(exchange.waits.map(\.reason) == [.hubOutdated])
        #expect(self.exchange(hub: [atSite], site: [old]).waits.isEmpty)
    }

    @Test("A report from an older epoch is ignored")
    func ignoresOutdatedReports() {
        let hub = cluster { $0.json["status", "epoch"] = 3 }
        let site = cluster { $0.json["status", "readyHosts"] = 3 }
        #expect(exchange(hub: [hub], site: [site]).up.isEmpty)
    }

    @Test("User data is created once, and follows the hub's while the cluster refers to it")
    func carriesUserData() {
        func document(_ text: String) -> Secret {
            var secret = Secret(namespace: "site", name: EdgeCluster.userDataDocumentName("edge"))
            secret.json["data"] = ["edge": .string(text)]
            return secret
        }
        let referring = cluster { $0.json["spec", "userDataFrom"] = ["name": "cloud-init"] }
        let first = exchange(hub: [referring, document("b25l")], site: [referring])
        #expect(names(first.down) == ["create Secret edge-user-data"])
        let second = exchange(hub: [referring, document("dHdv")], site: [referring, document("b25l")])
        #expect(names(second.down) == ["update Secret edge-user-data"])
        #expect(exchange(hub: [cluster(), document("dHdv")], site: [cluster()]).down.isEmpty)
    }

    /// Returns the reads from hub and site, such as `hub ClusterUpdate edge-2`. Those with a `?` only check
    /// whether the object exists.
    private func reads(hub: [any Resource], site: [any Resource]) -> [String] {
        let (hubObjects, siteObjects) = (
            Snapshot(hub.map { Unstructured($0) }), Snapshot(site.map { Unstructured($0) })
        )
        let atSite = LinkReadPlan.siteKinds.flatMap { siteObjects.list($0) }
        var plan = LinkReadPlan(site: Snapshot(atSite))
        var reads: [String] = []
        while let request = plan.next {
            reads.append("\(request.side) \(request.key.kind.kind) \(request.key.name)")
            if request.isExistenceCheck { reads[reads.count - 1] += "?" }
            plan.record((request.side == .hub ? hubObjects : siteObjects)[request.key], for: request)
        }
        return reads
    }

    private func revision(_ name: String) -> ClusterRevision {
        var revision = ClusterRevision(namespace: "site", name: name)
        revision.spec = ["clusterName": "edge"]
        return revision
    }

    @Test("Of an idle cluster, only the EdgeCluster is read from the hub, however long its history is")
    func readsOnlyEdgeCluster() {
        let idle = cluster {
            $0.currentRevision = "edge-2"
            $0.latestRevision = "edge-2"
        }
        let history: [any Resource] = [revision("edge-1"), revision("edge-2"), update(.completed)]
        let reads = reads(hub: [idle] + history, site: [idle] + history)
        #expect(reads == ["hub EdgeCluster edge", "site ClusterRevision edge-2?"])
    }

    @Test("A Cluster at the site that belongs to another owner is not looked up at the hub")
    func ignoresForeignClusters() {
        let foreign = Cluster(namespace: "site", name: "foreign")
        #expect(reads(hub: [cluster()], site: [cluster(), foreign]) == ["hub EdgeCluster edge"])
        #expect(exchange(hub: [cluster { $0.name = "foreign" }], site: [foreign]).down.isEmpty)
    }

    @Test("An open update is read by name, with the revisions that it needs and the site lacks")
    func readsMissingRevisions() {
        let changed = cluster {
            $0.currentRevision = "edge-1"
            $0.latestRevision = "edge-2"
            $0.openUpdates = ["edge-2"]
        }
        let proposed = update(.pendingApproval) { $0.fromRevision = "edge-1" }
        let reads = reads(
            hub: [changed, proposed, revision("edge-1"), revision("edge-2")], site: [cluster(), revision("edge-1")])
        #expect(
            reads == [
                "hub EdgeCluster edge", "hub ClusterUpdate edge-2", "site ClusterRevision edge-1?",
                "site ClusterRevision edge-2?", "hub ClusterRevision edge-2",
            ])
    }

    @Test("An update that is open on either side is synced until it is final")
    func readsOpenUpdates() {
        let naming = cluster { $0.openUpdates = ["edge-2"] }
        for (hub, site, open) in [
            (ClusterUpdate.Phase.progressing, ClusterUpdate.Phase.completed, naming),
            (.superseded, .pendingApproval, cluster()),
        ] {
            let exchange = LinkExchange(
                between: Snapshot([Unstructured(open), Unstructured(update(hub))]),
                and: Snapshot([Unstructured(open), Unstructured(update(site))]))
            #expect(names(exchange.down + exchange.up) == ["status ClusterUpdate edge-2"])
        }
    }

    @Test("A restored hub receives a revision that it lacks and that the site's cluster names")
    func reportsMissingRevision() {
        var restored = cluster()
        restored.annotations[Annotation.restored] = "2026-01-01T00:00:00Z"
        let atSite = cluster { $0.currentRevision = "edge-2" }
        let exchange = LinkExchange(
            between: Snapshot([Unstructured(restored)]),
            and: Snapshot([Unstructured(atSite), Unstructured(revision("edge-1")), Unstructured(revision("edge-2"))]))
        guard case .updateStatus(let written)? = exchange.up.last else {
            Issue.record("\(exchange.up)")
            return
        }
        #expect(written.json["status", "pivot", "site", "missing", "metadata", "name"] == "edge-2")
    }

    @Test("Only Secrets that variables refer to are sent to the site, and so are their later values, even if immutable")
    func carriesSecretsOfVariables() {
        func secret(_ name: String, _ password: String) -> Secret {
            var secret = Secret(namespace: "site", name: name)
            secret.json["data"] = ["password": .string(password)]
            secret.json["immutable"] = true
            return secret
        }
        let referring = cluster { $0.json["spec", "variablesFrom"] = [["name": "registry"]] }
        let first = exchange(
            hub: [referring, secret("registry", "b25l"), secret("other", "b25l")], site: [referring])
        #expect(names(first.down) == ["create Secret registry"])
        guard case .create(let copy) = first.down.first else { return }
        #expect(copy.json["data", "password"] == "b25l" && copy.json["immutable"] == nil)
        let second = exchange(hub: [referring, secret("registry", "dHdv")], site: [referring, copy])
        #expect(names(second.down) == ["update Secret registry"])
        #expect(exchange(hub: [referring, secret("registry", "b25l")], site: [referring, copy]).down.isEmpty)
    }
}
