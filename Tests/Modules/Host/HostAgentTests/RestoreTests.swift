import CorbelAPI
import Datastores
import Effects
import EffectsLinux
import HostStateMachine
import KubeClient
import PKI
import ResourceClient
import Snapshots
import TestKubernetes
import TestSupport
import Testing

@testable import Distributions
@testable import HostBackups
@testable import HostStorage
@testable import SiteServices

@Suite("Restores and drills with a real etcd", .timeLimit(.minutes(3)))
struct RestoreTests {
    private static let kept = [
        "namespaces/kube-system", "namespaces/till", "secrets/edge/shop-password", "secrets/till/shop-a-bootstrap",
        "configmaps/edge/shop-layer-cni", "pods/kube-system/kube-proxy-x7k2p", "pods/till/cache-a",
        "leases/till/cache", "cluster.x-k8s.io/clusters/edge/shopping", "cluster.x-k8s.io/clusters/till/shop",
        "cluster.x-k8s.io/clusters/edge/shop-apps", "cluster.x-k8s.io/machines/edge/shop-apps-1",
        "apiextensions.k8s.io/customresourcedefinitions/edgeclusters.corbel.dev",
    ]
    /// More than one transaction can remove.
    private static let obsolete =
        [
            "minions/a", "csinodes/a", "masterleases/192.0.2.11", "leases/kube-node-lease/a",
            "leases/kube-system/corbel-controllers", "pods/kube-system/etcd-a", "corbel.dev/edgeclusters/edge/shop",
            "cluster.x-k8s.io/clusters/edge/shop", "infrastructure.cluster.x-k8s.io/hostmachines/edge/shop-a",
            "bootstrap.cluster.x-k8s.io/hostconfigs/edge/shop-a", "secrets/edge/shop-a-bootstrap",
        ] + (1...130).map { "corbel.dev/clusterrevisions/edge/shop-\($0)" }

    @Test("A restore has the snapshot's objects without the obsolete ones, at a revision that no client has seen")
    func restoresSnapshot() async throws {
        try await ScratchDirectory.with { directory in
            let host = try SnapshotHost(directory)
            let archive = try await host.takeSnapshot("shop.one", of: Self.kept + Self.obsolete)
            let prepared = try PreparedRestore(id: "r-1", configuration: host.configuration, effects: host.effects)
            let wrong = [(AgeIdentity(), "shop"), (host.identity, "other")]
            for (identity, cluster) in wrong {
                let failure = await #expect(throws: HostFailure.self) {
                    let obsolete = ObsoleteKeys(namespace: "edge", cluster: cluster)
                    try await prepared.prepare(from: archive, with: .identity(identity), removing: obsolete, on: "a")
                }
                #expect(failure?.kind == .invalid)
            }
            #expect(try await !prepared.isComplete())
            let obsolete = ObsoleteKeys(namespace: "edge", cluster: "shop")
            try await prepared.prepare(from: archive, with: .identity(host.identity), removing: obsolete, on: "a")
            #expect(try await prepared.isComplete())

            let snapshot = "\(directory)/restore/r-1/datastore.db"
            try await host.etcd.serve(snapshot: snapshot, in: "\(directory)/check") { datastore in
                let keys = try await datastore.keys(below: "/")
                #expect(keys == Self.kept.map { "/registry/\($0)" }.sorted())
            }
            try await checkInstallation(of: snapshot, on: host)
            try await PreparedRestore.removeAll(except: nil, configuration: host.configuration, files: host.files)
            #expect(try await host.files.list("\(directory)/restore").isEmpty)
        }
    }

    @Test("A cluster with its own --etcd-prefix is restored like any other")
    func findsPrefix() async throws {
        try await ScratchDirectory.with { directory in
            let host = try SnapshotHost(directory)
            let kept = Self.kept + ["configmaps/namespaces/kube-system"]
            let archive = try await host.takeSnapshot("shop.one", of: kept + Self.obsolete, below: "/k8s/shop")
            try await PreparedRestore(id: "r-1", configuration: host.configuration, effects: host.effects).prepare(
                from: archive, with: .identity(host.identity),
                removing: ObsoleteKeys(namespace: "edge", cluster: "shop"), on: "a")
            try await host.etcd.serve(snapshot: "\(directory)/restore/r-1/datastore.db", in: "\(directory)/check") {
                let keys = try await $0.keys(below: "/")
                #expect(keys == kept.map { "/k8s/shop/\($0)" }.sorted())
            }
        }
    }

    @Test("A restored cluster has the pods of its first host alone, and its policy refuses other kubelets")
    func excludesFormerKubelets() async throws {
        try await ScratchDirectory.with { directory in
            let host = try SnapshotHost(directory)
            // More pods than one request reads, with the protobuf encoding of `spec.nodeName`.
            let pods = (100..<160).map { ("pods/till/p\($0)", $0.isMultiple(of: 2) ? #"R\x01b"# : #"R\x02b2"#) }
            let policy = "validatingadmissionpolicies/\(NodeAccess.policyName)"
            let keys = ["namespaces/kube-system", "minions/b", "minions/b2", policy] + pods.map { $0.0 }
            let archive = try await host.takeSnapshot("shop.one", of: keys, values: .init(uniqueKeysWithValues: pods))
            try await PreparedRestore(id: "r-1", configuration: host.configuration, effects: host.effects).prepare(
                from: archive, with: .identity(host.identity),
                removing: ObsoleteKeys(namespace: "edge", cluster: "shop"), on: "b2")

            try await host.etcd.serve(snapshot: "\(directory)/restore/r-1/datastore.db", in: "\(directory)/check") {
                let kept = stride(from: 101, to: 160, by: 2).map { "/registry/pods/till/p\($0)" }
                #expect(try await $0.keys(below: "/registry/pods/") == kept)
                var stored: [UInt8] = []
                try await $0.forEachValue(below: "/registry/" + policy) { _, value in stored = value }
                let restored = Unstructured(json: try JSONValue(parsing: stored))
                #expect(
                    restored.spec == NodeAccess.Rules(members: ["b2"]).policy[0].spec && restored.uid.hasPrefix("r-1"))
            }
        }
    }

    private func checkInstallation(of snapshot: String, on host: SnapshotHost) async throws {
        let (data, kept) = ("\(host.directory)/etcd", "\(host.directory)/etcd-before-restore/r-2.db")
        // What a crash leaves.
        try await host.files.makeDirectory("\(data)/restoring/data/member", mode: 0o700)
        for _ in 1...2 { try await host.etcd.restore(snapshot: snapshot, as: "a", id: "r-1") }
        #expect(try await host.files.list(data).map(\.name) == ["member"])
        await #expect(throws: HostFailure.self) { try await host.etcd.restore(snapshot: snapshot, as: "a", id: "r-2") }

        try await host.etcd.keepData(id: "r-2")
        // After a reset that was interrupted, etcd starts with nothing.
        try await host.files.writeDurably("\(data)/member/snap/db", [], mode: 0o600)
        try await host.etcd.keepData(id: "r-2")
        let status = try await host.etcd.snapshotStatus(at: kept)
        #expect(status.json["revision"]?.intValue ?? 0 > 1_000_000_000)
    }

    @Test("A drill reports that the newest snapshot passes, then that it is damaged, then that the next one passes")
    func reportsDrills() async throws {
        let controlPlane = try await TestControlPlane.site
        let (site, namespace) = (try controlPlane.client(), try await controlPlane.createNamespace())
        var cluster = EdgeCluster(namespace: namespace, name: "shop")
        cluster.json["spec"] = [
            "profiles": [["name": "shop", "version": "1.0.0"]],
            "pools": [["name": "main", "role": "control-plane", "hosts": ["a"]]],
        ]
        let key = try await site.create(cluster, by: "test").key
        try await ScratchDirectory.with { directory in
            let host = try SnapshotHost(directory)
            let driller = RestoreDrillController(
                namespace: namespace, configuration: host.configuration, effects: host.effects,
                snapshots: host.snapshots, site: { site }, logger: host.base.logger)
            func drill(after days: Int) async throws -> RestoreDrill? {
                host.base.time.pass(.seconds(days * 86_400))
                try await driller.pass(at: site)
                return EdgeCluster(try await site.get(key)).restoreDrill
            }
            let archive = try await host.takeSnapshot("shop.one", of: Self.kept)
            try await announce("shop.one", in: namespace, to: site)
            let first = try #require(try await drill(after: 0))
            #expect(first.failure == nil && first.passedAt != nil && first.snapshotName == "shop.one")

            try await host.files.append(archive, [0], mode: 0o600)
            #expect(try await drill(after: 6) == first)
            let second = try await drill(after: 1)
            #expect(second?.failure != nil && second?.passedAt == first.passedAt)

            _ = try await host.takeSnapshot("shop.two", of: Self.kept)
            try await announce("shop.two", in: namespace, to: site)
            let third = try await drill(after: 1)
            #expect(third?.failure == nil && third?.passedAt != first.passedAt && third?.snapshotName == "shop.two")

            _ = try await host.takeSnapshot("shop.without-key", of: Self.kept, credentials: ["ca.crt": [1]])
            try await announce("shop.without-key", in: namespace, to: site)
            #expect(try await drill(after: 7)?.failure?.contains("lacks the key") == true)
            #expect(try await !host.files.exists("\(directory)/drill"))
        }
    }

    private func announce(_ name: String, in namespace: String, to site: KubeClient) async throws {
        var snapshot = EtcdSnapshot(namespace: namespace, name: name)
        snapshot.clusterName = "shop"
        snapshot = try await site.create(snapshot, by: "test")
        snapshot.phase = .taken
        _ = try await site.updateStatus(snapshot, by: "test")
    }
}

/// A host with real files and etcd's real programs, whose data is all in one directory.
private struct SnapshotHost {
    /// Runs the etcd that `make tools` installs.
    private struct Programs: CommandRunner {
        func run(_ command: Command) async throws -> CommandResult {
            var command = command
            let tools = "\(packageDirectory)/.build/tools/control-plane"
            if command.program.hasPrefix("etcd") { command.program = "\(tools)/\(command.program)" }
            command.environment["PATH"] = "\(tools):/usr/bin:/bin"
            return try await SubprocessRunner().run(command)
        }
    }

    let directory: String
    let base: TestHost
    let configuration: AgentConfiguration
    let files = LinuxFiles()
    let identity = AgeIdentity()

    init(_ directory: String) throws {
        self.directory = directory
        base = try TestHost()
        configuration = try AgentConfiguration(json: [
            "name": "a", "address": .string(TestHost.address), "dataDirectory": .string(directory),
            "hub": ["url": "https://hub.example:7443", "caFile": "/etc/corbel/hub-ca.pem"],
        ])
    }

    var effects: HostEffects {
        var effects = base.effects
        effects.files = files
        effects.commands = Programs()
        return effects
    }

    var snapshots: HostSnapshots { HostSnapshots(StateStore(directory: directory, files: files)) }

    var etcd: any Datastore {
        let layout = EtcdLayout(dataDirectory: "\(directory)/etcd", ca: "", clientCertificate: "", clientKey: "")
        let effects = DatastoreEffects(
            files: files, commands: Programs(), time: base.time, httpClient: base.effects.httpClient)
        return DatastoreConfiguration.etcd(layout).client(at: TestHost.address, effects: effects)
    }

    /// Returns the path of the archive of an etcd with these keys.
    func takeSnapshot(
        _ name: String, of keys: [String], below root: String = "/registry", values: [String: String] = [:],
        credentials: [String: [UInt8]] = ["ca.crt": [1], Hardening.encryptionFile: [2]]
    ) async throws -> String {
        let script = """
            set -e
            etcd --data-dir=source --listen-client-urls=unix://c:1 --advertise-client-urls=unix://c:1 \
                --listen-peer-urls=unix://p:2 --max-txn-ops=1000 --heartbeat-interval=20 --election-timeout=200 &
            trap "kill -9 $!" EXIT
            export ETCDCTL_ENDPOINTS=unix://c:1 ETCDCTL_DIAL_TIMEOUT=60s ETCDCTL_COMMAND_TIMEOUT=60s
            etcdctl txn --interactive=false
            etcdctl snapshot save source.db
            """
        let input = "\n" + keys.map { "put \(root)/\($0) \"\(values[$0] ?? "value")\"\n" }.joined() + "\n\n"
        let result = try await Programs().run(
            Command("sh", ["-c", script], workingDirectory: directory, input: Array(input.utf8)))
        try #require(result.isSuccess, "\(result.failureReason)")
        var snapshot = EtcdSnapshot(namespace: "edge", name: name)
        snapshot.clusterName = "shop"
        _ = try await snapshots.add(
            snapshot, of: SavedCluster(), database: "\(directory)/source.db", credentials: credentials,
            for: identity.recipient)
        return snapshots.archivePath(of: name)
    }
}
