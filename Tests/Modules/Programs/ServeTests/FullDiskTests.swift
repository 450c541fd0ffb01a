import CorbelAPI
import Effects
import EffectsLinux
import Glibc
import KubeClient
import ResourceClient
import TestSupport
import Testing

@Suite("A full disk", .timeLimit(.minutes(4)))
struct FullDiskTests {
    /// Limits files to 2 MiB. The shell ignores the signal for this, so that the write fails instead.
    private static let limit = "trap '' XFSZ; ulimit -f 2048"

    @Test("Writes fail with a reason, existing objects are still served, and writes work once there is room again")
    func writesFailAndRecover() async throws {
        try await ScratchDirectory.with { directory in
            let data = directory + "/data"
            let ended = try await ServeProcess.run(in: data, shell: Self.limit) { server in
                let client = try await server.client()
                let error = try #require(await fill(client))
                #expect(error.reason == .serviceUnavailable, "\(error)")
                #expect(error.message.contains("store"), "\(error)")
                #expect(try await client.list(ConfigMap.self, namespace: "default").count >= 5)
                server.send(SIGTERM)
            }
            #expect(ended.termination == .exited(0), "\(Corbel.CommandOutput(ended).errors)")
            try await ServeProcess.run(in: data) { server in
                let client = try await server.client()
                let before = try await client.list(ConfigMap.self, namespace: "default").map(\.name)
                #expect(before == (0..<before.count).map(Self.name))
                _ = try await client.create(ConfigMap(namespace: "default", name: "after"), by: "test")
                server.send(SIGTERM)
            }
        }
    }

    @Test("A full disk at the start makes the server exit with a reason, and does not affect the next start")
    func startFailsAndRecovers() async throws {
        try await ScratchDirectory.with { directory in
            let data = directory + "/data"
            let ended = try await ServeProcess.run(in: data, shell: "trap '' XFSZ; ulimit -f 8") { $0.send(SIGKILL) }
            let result = Corbel.CommandOutput(ended)
            #expect(result.termination == .exited(1), "\(result.errors)")
            #expect(result.errors.hasPrefix("error: ") && result.errors.contains(data), "\(result.errors)")
            let again = try await ServeProcess.run(in: data) { $0.send(SIGTERM) }
            #expect(again.termination == .exited(0), "\(Corbel.CommandOutput(again).errors)")
        }
    }

    @Test("A command fails if its results cannot be written")
    func commandFailsIfOutputIsLost() async throws {
        let line = #""$0" version --client > /dev/full"#
        let command = Command("/bin/bash", ["-c", line, Corbel.path], timeout: .seconds(60))
        let run = Corbel.CommandOutput(try await SubprocessRunner().run(command))
        #expect(run.termination == .exited(1) && run.errors.contains("the output is incomplete"), "\(run)")
    }

    private static func name(_ number: Int) -> String { "filler-" + String(1000 + number) }

    /// Writes objects of 100 kB until one is refused.
    private func fill(_ client: KubeClient) async throws -> StatusError? {
        for number in 0..<100 {
            var map = ConfigMap(namespace: "default", name: Self.name(number))
            map.data = ["filler": String(repeating: "x", count: 100_000)]
            do {
                _ = try await client.create(map, by: "test")
            } catch let error as StatusError {
                return error
            }
        }
        return nil
    }
}
