import APIMachinery
import CorbelAPI
import Effects
import EffectsLinux
import Foundation
import Glibc
import KubeClient
import ResourceClient
import Revisions
import Synchronization
import TestSupport
import Testing

/// Forecasts by the real program, which rehearses in a separate process.
@Suite("Forecasts by corbel serve", .timeLimit(.minutes(20)))
struct ForecastTests {
    private static func revision(of cluster: String, _ sequence: Int, kubernetes: String) -> ClusterRevision {
        let digest = "sha256:" + String(repeating: "0", count: 64)
        var layer = RevisionLayer(profile: "infra", name: "k8s", type: .k8s)
        (layer.pack, layer.packVersion, layer.values) = ("edge-k8s", kubernetes, [:])
        let resolved = ResolvedRevision(spec: [
            "clusterName": .string(cluster), "distribution": "kubeadm", "kubernetesVersion": .string(kubernetes),
            "os": ["pack": "edge-os", "version": "5.0.0", "image": .string("registry/os:5.0.0@\(digest)")],
            "layers": [layer.json],
        ])
        return ClusterRevision(resolved: resolved, namespace: "default", epoch: 1, sequence: sequence)
    }

    private func create(_ name: String, workers: Int = 0, _ client: KubeClient) async throws {
        let (from, to) = (
            Self.revision(of: name, 1, kubernetes: "1.33.6"), Self.revision(of: name, 2, kubernetes: "1.33.7")
        )
        for revision in [from, to] { _ = try await client.create(revision, by: "test") }
        let masters = ["m1", "m2", "m3"].map { PlannedHost(name: $0, pool: "masters", role: .controlPlane) }
        let tills = (0..<workers).map { PlannedHost(name: "t\($0)", pool: "tills", role: .worker) }
        var cluster = EdgeCluster(namespace: "default", name: name)
        // Paused, since it has no site that runs the first revision: its updates would be superseded.
        cluster.json["spec"] = [
            "paused": true, "profiles": [["name": "infra", "version": "1.0.0"]],
            "pools": [
                ["name": "masters", "role": "control-plane", "hosts": JSONValue(masters.map(\.name))],
                ["name": "tills", "role": "worker", "hosts": JSONValue(tills.map(\.name))],
            ],
        ]
        _ = try await client.create(cluster, by: "test")
        var update = ClusterUpdate(namespace: "default", name: to.name)
        update.clusterName = name
        (update.fromRevision, update.toRevision) = (from.name, to.name)
        update.plan = UpdatePlan(from: from, to: to, hosts: masters + tills, pools: ["masters", "tills"]).record
        _ = try await client.create(update, by: "test")
    }

    /// Suspends the next rehearsal of the server with this directory.
    ///
    /// It watches on a thread of its own: other tests may keep a task waiting for longer than a rehearsal takes.
    private final class Interceptor: Sendable {
        let process = Mutex<Int32?>(nil)

        init(_ directory: String) {
            Thread.detachNewThread { [weak self] in
                while let self {
                    guard let found = Self.rehearsal(in: directory) else { continue }
                    kill(found, SIGSTOP)
                    return process.withLock { $0 = found }
                }
            }
        }

        private static func rehearsal(in directory: String) -> Int32? {
            func read(_ path: String) -> String {
                String(decoding: FileManager.default.contents(atPath: "/proc/" + path) ?? Data(), as: UTF8.self)
            }
            let names = (try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? []
            return names.compactMap { Int32($0) }.first { process in
                let fields = read("\(process)/stat").split(separator: " ")
                return fields.count > 3 && read("\(process)/cmdline").contains("\0rehearse\0")
                    && read("\(fields[3])/cmdline").contains(directory)
            }
        }
    }

    @Test("An update gets a forecast; the rehearsal ends with the server, and the next server repeats it")
    func forecastSurvivesServerRestart() async throws {
        try await ScratchDirectory.with { directory in
            let killed = try await ServeProcess.run(in: directory + "/data") { server in
                let client = try await server.reconcilingClient()
                let first = Interceptor(directory)
                try await create("large", workers: 57, client)
                let child = try await eventually("a rehearsal") { first.process.withLock { $0 } }
                kill(child, SIGCONT)
                server.send(SIGKILL)
                _ = try await eventually("the rehearsal ends") { kill(child, 0) == 0 ? nil : true }
            }
            #expect(killed.termination == .signalled(SIGKILL))
            let second = Interceptor(directory)
            let ended = try await ServeProcess.run(in: directory + "/data") { server in
                let client = try await server.reconcilingClient()
                let child = try await eventually("the next server repeats it") { second.process.withLock { $0 } }
                for update in try await client.list(ClusterUpdate.self, namespace: "default") {
                    let aborted: JSONValue = ["spec": ["aborted": true]]
                    let options = WriteOptions(fieldManager: "test")
                    _ = try await client.patch(update.key, .merge, aborted, subresource: nil, options)
                }
                kill(child, SIGCONT)
                try await create("shop", client)
                // A rehearsal takes long while other programs are busy.
                let forecast = try await eventually("a forecast", minutes: 15) {
                    try await client.list(ClusterUpdate.self, namespace: "default")
                        .first { $0.clusterName == "shop" }?.forecast?.json
                }
                #expect(forecast["ending"] == "Completes", "\(forecast)")
                let unknown = forecast["findings"]?.arrayValue?.filter { $0["reason"] == "HostNotRegistered" }
                #expect(unknown?.count == 3 && forecast["safe"] == false, "\(forecast)")
                #expect(forecast["hosts"]?.arrayValue?.count == 3)
                server.send(SIGTERM)
            }
            #expect(ended.termination == .exited(0), "\(Corbel.CommandOutput(ended).errors)")
        }
    }
}
