import APIServer
import CorbelAPI
import Effects
import Logging
import PKI
import ResourceClient
import ResourceStore
import TestSupport
import Testing

@testable import Hub
@testable import HubStorage

@Suite("Fleet metrics", .timeLimit(.minutes(1)))
struct FleetMetricsTests {
    private static let now = ManualClock.start
    private static let seconds = 1_800_000_000

    /// Returns a line for each value, with the name, the labels and the number separated by spaces.
    private func lines(_ gauges: [Metric]) -> [String] {
        gauges.filter { $0.name.hasPrefix("corbel_") }.flatMap { gauge in
            gauge.values.map { ([gauge.name] + $0.labels + [String($0.number)]).joined(separator: " ") }
        }
    }

    private func lines(_ objects: Unstructured...) -> [String] {
        var collector = FleetCollector()
        for object in objects { collector.upsert(object) }
        return lines(collector.gauges(with: []))
    }

    private func host(_ name: String, _ spec: JSONValue, _ reachable: Condition.Status?) -> Unstructured {
        var host = EdgeHost(namespace: "shops", name: name)
        host.spec = spec
        if name != "expected" { host.certificateExpiry = Self.now }
        if let reachable { host.set(Condition(.reachable, reachable, reason: "Test"), now: Self.now) }
        return Unstructured(host)
    }

    @Test("Hosts are counted, and those that are unexpectedly unreachable are listed by name")
    func reportsHosts() {
        let inUse: JSONValue = ["approved": true, "consumerRef": ["name": "shop-1"]]
        let found = lines(
            host("a", inUse, .isTrue), host("b", inUse, .isTrue), host("c", inUse, .isFalse),
            host("free", ["approved": true], .isFalse), host("new", [:], nil), host("started", inUse, .unknown),
            host("expected", ["approved": true], .isFalse),
            host("stolen", ["approved": true, "revoked": true], .isFalse),
            host("serviced", ["approved": true, "maintenance": true], .isFalse))
        #expect(
            found == [
                "corbel_hosts shops InUse False 1", "corbel_hosts shops InUse True 2",
                "corbel_hosts shops InUse Unknown 1", "corbel_hosts shops Maintenance False 1",
                "corbel_hosts shops Ready False 1", "corbel_hosts shops Revoked False 1",
                "corbel_hosts shops Unapproved Unknown 1", "corbel_hosts shops Unregistered False 1",
                "corbel_host_unreachable_since_timestamp_seconds shops  free \(Self.seconds)",
                "corbel_host_unreachable_since_timestamp_seconds shops shop-1 c \(Self.seconds)",
            ])
    }

    private func cluster(_ name: String, _ status: JSONValue) -> Unstructured {
        var cluster = EdgeCluster(namespace: "shops", name: name)
        cluster.json["status"] = status
        return Unstructured(cluster)
    }

    @Test("Clusters are counted; red and unreachable ones are listed, and so are expiring certificates")
    func reportsClusters() {
        let unreachable: JSONValue = ["level": "Unknown", "reasons": [["reason": "SiteUnreachable"]]]
        let found = lines(
            cluster("new", [:]), cluster("green", ["phase": "Running", "health": ["level": "Green"]]),
            cluster(
                "red",
                [
                    "phase": "Running", "health": ["level": "Red", "reasons": [["reason": "NodeNotReady"]]],
                    "certificates": ["host": "a", "name": "apiserver", "expires": .string(Self.now.rfc3339)],
                ]),
            cluster("unreachable", ["phase": "Updating", "health": unreachable]),
            // A host can report any text.
            cluster("odd", ["phase": "Flying\"", "health": ["level": "Pink"]]))
        #expect(
            found == [
                "corbel_clusters shops Pending Unknown 2", "corbel_clusters shops Running Green 1",
                "corbel_clusters shops Running Red 1", "corbel_clusters shops Updating Unknown 1",
                "corbel_cluster_unhealthy shops red Red 1",
                "corbel_cluster_unhealthy shops unreachable SiteUnreachable 1",
                "corbel_certificate_expiry_timestamp_seconds shops red kubernetes \(Self.seconds)",
            ])
    }

    private func update(_ name: String, _ phase: String?, approved: Bool = false) -> Unstructured {
        var update = ClusterUpdate(namespace: "shops", name: name)
        update.spec = ["clusterName": "shop-1", "fromRevision": "r1", "toRevision": "r2"]
        if approved { update.json["spec", "approval"] = ["approved": true, "revision": "r2"] }
        update.json["metadata", "creationTimestamp"] = .string(Self.now.rfc3339)
        update.json["status", "phase"] = phase.map { .string($0) }
        return Unstructured(update)
    }

    @Test("Unfinished updates are counted, and those that wait for a user are listed with their creation time")
    func reportsUpdates() {
        let found = lines(
            update("pending", nil), update("approved", "PendingApproval", approved: true),
            update("running", "Progressing"),
            update("stuck", "Halted", approved: true), update("done", "Completed"), update("old", "Superseded"),
            update("aborted", "Aborted"))
        #expect(
            found == [
                "corbel_updates shops Halted 1", "corbel_updates shops PendingApproval 2",
                "corbel_updates shops Progressing 1",
                "corbel_update_created_timestamp_seconds shops shop-1 pending PendingApproval \(Self.seconds)",
                "corbel_update_created_timestamp_seconds shops shop-1 stuck Halted \(Self.seconds)",
            ])
    }

    private func metrics(
        _ files: MemoryFiles, _ store: MemoryStore = MemoryStore(), hasOwnStore: Bool = true
    ) -> (FleetMetrics, any ResourceClient) {
        let (clock, random) = (ManualClock(), CountedRandom())
        let server = APIServer.inMemory(store: store, clock: clock, random: random)
        let client = server.client(as: HubServer.systemUser)
        let metrics = FleetMetrics(
            Reflector(client: client, time: clock, logger: quiet),
            directory: DataDirectory(path: "/data", files: files, random: random, time: clock),
            hasOwnStore: hasOwnStore)
        return (metrics, client)
    }

    @Test("The metrics follow changes in the fleet")
    func tracksChanges() async throws {
        let (metrics, client) = metrics(MemoryFiles())
        _ = try await client.create(Namespace(name: "shops"), by: "test")
        _ = try await client.create(EdgeHost(namespace: "shops", name: "a"), by: "test")
        func waitForHosts(_ count: Int?) async throws {
            let line = count.map { "corbel_hosts shops Unapproved Unknown \($0)" }
            while lines(await metrics.gauges()).first(where: { $0.hasPrefix("corbel_hosts") }) != line {
                try Task.checkCancellation()
                await Task.yield()
            }
        }
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await metrics.run() }
            try await waitForHosts(1)
            _ = try await client.create(EdgeHost(namespace: "shops", name: "b"), by: "test")
            try await waitForHosts(2)
            for name in ["a", "b"] { try await client.delete(EdgeHost.key(namespace: "shops", name: name)) }
            try await waitForHosts(nil)
            group.cancelAll()
        }
    }

    @Test("A cluster has its version of Kubernetes as a label, without the prefix that its site reports")
    func reportsVersion() {
        var cluster = EdgeCluster(namespace: "shops", name: "a")
        cluster.kubernetesVersion = "v1.33.4"
        let info = lines(Unstructured(cluster)).first { $0.hasPrefix("corbel_cluster_info") }
        #expect(info?.hasSuffix(" 1.33.4 1") == true)
    }

    @Test("The expiry of the hub's certificates, its last backup and its free space are read from its disk")
    func reportsHubFiles() async throws {
        let ca = try CertificateAuthority.selfSigned(
            commonName: "hub", now: Self.now, validity: .seconds(1000), random: CountedRandom())
        let files = MemoryFiles(
            ["/data/pki/ca.pem": ca.certificate.text, "/data/pki/hosts.pem": "rubbish"], freeBytes: 5000)
        let end = "corbel_certificate_expiry_timestamp_seconds   ca \(Self.seconds + 1000)"
        let backup = "corbel_backup_last_success_timestamp_seconds"
        let free = "corbel_disk_free_bytes 5000"
        #expect(lines(await metrics(files).0.gauges()) == [end, "\(backup) 0", free])
        #expect(lines(await metrics(files, hasOwnStore: false).0.gauges()) == [end, free], "etcd has its own backups")
        try await files.writeDurably("/data/last-backup", Array("\(Self.now.rfc3339)\n".utf8), mode: 0o644)
        #expect(lines(await metrics(files).0.gauges()) == [end, "\(backup) \(Self.seconds)", free])
    }

    @Test("A receiver is listed while its deliveries fail", arguments: [true, false])
    func reportsReceivers(isReady: Bool) {
        var receiver = AlertReceiver(namespace: "shops", name: "mail")
        receiver.set(Condition(.ready, Condition.Status(isReady), reason: .ready), now: Timestamp(seconds: 0))
        #expect(lines(Unstructured(receiver)) == (isReady ? [] : ["corbel_alert_receiver_failing shops mail 1"]))
    }

    @Test("Rollouts are listed until they complete, and quarantines until their release")
    func reportsRollouts() {
        var rollout = FleetRollout(namespace: "shops", name: "spring")
        var quarantine = ImageQuarantine(namespace: "shops", name: "bad")
        rollout.phase = .halted
        let expected = ["corbel_fleet_rollout_info shops spring Halted 1", "corbel_image_quarantined shops bad 1"]
        #expect(lines(Unstructured(rollout), Unstructured(quarantine)) == expected)
        rollout.phase = .completed
        quarantine.isReleased = true
        #expect(lines(Unstructured(rollout), Unstructured(quarantine)).isEmpty)
    }
}
