import CorbelAPI
import Effects
import EffectsLinux
import Glibc
import KubeClient
import ResourceClient
import TestSupport
import Testing

@Suite("Termination signals", .timeLimit(.minutes(4)))
struct SignalTests {
    @Test(
        "The server exits cleanly, even under a watch, and releases its directory",
        arguments: [SIGINT, SIGTERM, SIGHUP])
    func serverExitsCleanly(signal: Int32) async throws {
        try await ScratchDirectory.with { directory in
            for _ in 0..<2 {
                let ended = try await ServeProcess.run(in: directory + "/data") { server in
                    let client = try await server.client()
                    let list = try await client.list(Namespace.groupKind, ListOptions())
                    var options = ListOptions()
                    options.resourceVersion = list.resourceVersion
                    let watch = try await client.watch(Namespace.groupKind, options)
                    server.send(signal)
                    // The server does not wait for the watch, which may end normally or with an error.
                    do { for try await _ in watch {} } catch {}
                }
                #expect(ended.termination == .exited(0), "\(Corbel.CommandOutput(ended).errors)")
                #expect(try await Corbel.processes(naming: directory) == [])
            }
        }
    }

    @Test("A server that was started with nohup outlives its terminal")
    func serverKeepsIgnoringSIGHUP() async throws {
        try await ScratchDirectory.with { directory in
            try await ServeProcess.run(in: directory + "/data", shell: "trap '' HUP") { server in
                let bytes = try await LinuxFiles().read("/proc/\(server.pid)/status", limit: 1 << 16)
                let lines = String(decoding: bytes, as: UTF8.self).split(separator: "\n")
                let ignored = try #require(lines.first { $0.hasPrefix("SigIgn:") }?.split(separator: "\t").last)
                // Bit 0 is signal 1, SIGHUP.
                #expect(UInt64(ignored, radix: 16).map { $0 & 1 } == 1)
                server.send(SIGTERM)
            }
        }
    }

    @Test("A command that waits can be interrupted, and what it has written stays")
    func waitingCommandCanBeInterrupted() async throws {
        try await ScratchDirectory.with { directory in
            try await ServeProcess.run(in: directory + "/data") { server in
                let client = try await server.client()
                var held = ConfigMap(namespace: "default", name: "held")
                held.finalizers = ["test.corbel.dev/hold"]
                _ = try await client.create(held, by: "test")
                let kubeconfig = server.dataDirectory + "/admin.kubeconfig"
                async let deleted = Corbel.run(
                    ["delete", "configmap", "held", "--kubeconfig", kubeconfig], in: directory)
                _ = try await eventually("the deletion has started") {
                    try await client.get(held.key).isDeleting ? true : nil
                }
                for pid in try await Corbel.processes(naming: "delete", directory) { kill(pid, SIGINT) }
                let result = try await deleted
                #expect(result.termination == .exited(1))
                #expect(result.errors.contains("error: interrupted"), "\(result)")
                #expect(try await client.get(held.key).isDeleting)
                server.send(SIGTERM)
            }
            #expect(try await Corbel.processes(naming: directory) == [])
        }
    }
}
