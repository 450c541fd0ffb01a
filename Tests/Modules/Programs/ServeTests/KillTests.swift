import APIMachinery
import Audit
import CorbelAPI
import Effects
import EffectsLinux
import Glibc
import KubeClient
import ResourceClient
import TestSupport
import Testing

/// How often a server is killed during writes. `make store-test-long` sets a higher number.
private let kills: Int = {
    guard let text = getenv("CORBEL_KILLS").map({ String(cString: $0) }) else { return 9 }
    guard let kills = Int(text), kills > 0 else {
        preconditionFailure("CORBEL_KILLS is \"\(text)\", and has to be a number above zero")
    }
    return kills
}()

@Suite("corbel serve killed with SIGKILL", .timeLimit(.minutes(4 + kills / 10)))
struct KillTests {
    /// The acknowledged writes. A write without a response may have happened or not.
    private actor Ledger {
        private(set) var present: Set<String> = []
        private(set) var gone: Set<String> = []
        private var acknowledged = 0

        /// Records a created object, and returns the number of writes acknowledged so far.
        func created(_ name: String) -> Int {
            present.insert(name)
            acknowledged += 1
            return acknowledged
        }

        func willDelete(_ name: String) { present.remove(name) }

        func deleted(_ name: String) -> Int {
            gone.insert(name)
            acknowledged += 1
            return acknowledged
        }
    }

    /// Runs in three directories at a time, which share the kills.
    @Test(
        "Every acknowledged write survives, and watches that resume see each change once",
        arguments: 0..<3)
    func acknowledgedWritesSurvive(directoryNumber: Int) async throws {
        try await ScratchDirectory.with { directory in
            let ledger = Ledger()
            let watch = ResumedWatch()
            var total = 0
            for round in 0..<(kills + directoryNumber) / 3 {
                total += 7 + (round * 13 + directoryNumber * 5) % 31
                let ended = try await ServeProcess.run(in: directory + "/data") { [total] server in
                    try await check(ledger, server)
                    try await write(ledger, round, server, until: total, seenBy: watch)
                }
                #expect(ended.termination == .signalled(SIGKILL), "\(Corbel.CommandOutput(ended).errors)")
            }
            let ended = try await ServeProcess.run(in: directory + "/data") { server in
                try await check(ledger, server)
                try await check(watch, ledger, server)
                server.send(SIGTERM)
            }
            #expect(ended.termination == .exited(0), "\(Corbel.CommandOutput(ended).errors)")
            try await checkAudit(of: ledger, in: directory + "/data")
        }
    }

    /// Expects every acknowledged write in the audit log, and an intact chain across all restarts.
    private func checkAudit(of ledger: Ledger, in data: String) async throws {
        let files = LinuxFiles()
        let report = try await AuditVerifier.verify(AuditDirectory(path: data + "/audit"), files: files)
        #expect(report.isIntact, "\(report.findings)")
        var created: Set<String> = []
        var deleted: Set<String> = []
        for entry in try await files.list(data + "/audit") where entry.name.hasSuffix(".log") {
            let bytes = try await files.read("\(data)/audit/\(entry.name)", limit: 1 << 26)
            for line in bytes.split(separator: 0x0A) {
                guard let json = try? JSONValue(parsing: line), let name = json["object", "name"]?.stringValue else {
                    continue
                }
                if json["code"] == 201 { created.insert(name) }
                if json["verb"] == "delete" { deleted.insert(name) }
            }
        }
        #expect(await ledger.present.subtracting(created) == [])
        #expect(await ledger.gone.subtracting(deleted) == [])
    }

    private func check(_ ledger: Ledger, _ server: ServeProcess) async throws {
        let stored = Set(try await server.client().list(ConfigMap.self, namespace: "default").map(\.name))
        #expect(await ledger.present.subtracting(stored) == [])
        #expect(await ledger.gone.intersection(stored) == [])
    }

    /// Expects the events of all watches to add up to what is stored, and to include every acknowledged deletion.
    private func check(_ watch: ResumedWatch, _ ledger: Ledger, _ server: ServeProcess) async throws {
        let client = try await server.client()
        try await watch.catchUp(client)
        let stored = Set(try await client.list(ConfigMap.self, namespace: "default").map(\.name))
        #expect(await watch.present == stored)
        #expect(await ledger.gone.subtracting(watch.gone) == [])
    }

    /// Runs four writers at once. The one that gets the last expected response kills the server, during the
    /// writes of the others and a watch.
    private func write(
        _ ledger: Ledger, _ round: Int, _ server: ServeProcess, until total: Int, seenBy watch: ResumedWatch
    ) async throws {
        let client = try await server.client()
        let events = try await watch.open(client)
        await withTaskGroup { group in
            group.addTask {
                do {
                    try await watch.follow(events)
                } catch {
                    // The server is gone, perhaps in the middle of an event. The next watch sends it again.
                    return
                }
            }
            for writer in 0..<4 {
                group.addTask {
                    do {
                        for number in 0..<total {
                            let name = "r\(round)-w\(writer)-\(number)"
                            _ = try await client.create(ConfigMap(namespace: "default", name: name), by: "test")
                            if await ledger.created(name) == total { return server.send(SIGKILL) }
                            guard number % 3 == 2 else { continue }
                            await ledger.willDelete(name)
                            try await client.delete(ConfigMap.key(namespace: "default", name: name), DeleteOptions())
                            if await ledger.deleted(name) == total { return server.send(SIGKILL) }
                        }
                    } catch {
                        // The server is gone, and this write was not acknowledged.
                        return
                    }
                }
            }
        }
    }

    @Test(
        "A server killed at any moment of its first start continues from there",
        arguments: ["lock", "VERSION", "store.sqlite", "pki/ca.key", "pki/ca.pem", "pki/server.key", "pki/admin.pem"])
    func recoversFromKillDuringFirstStart(file: String) async throws {
        try await ScratchDirectory.with { directory in
            let data = directory + "/data"
            async let killed = ServeProcess.run(in: data) { $0.send(SIGKILL) }
            let pid = try await eventually("\(file) exists") {
                try await LinuxFiles().exists("\(data)/\(file)") ? try? await ServeProcess.holder(of: data) : nil
            }
            kill(pid, SIGKILL)
            #expect(try await killed.termination == .signalled(SIGKILL))
            let ended = try await ServeProcess.run(in: data) { server in
                _ = try await server.client().get(Namespace.key(name: "default"))
                server.send(SIGTERM)
            }
            #expect(ended.termination == .exited(0), "\(Corbel.CommandOutput(ended).errors)")
        }
    }
}
