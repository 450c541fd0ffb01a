import CorbelAPI
import EffectsLinux
import Helm
import Packs
import Testing
import Workers

@Suite("corbel content-worker", .timeLimit(.minutes(5)))
struct WorkerTests {
    private func chart(_ files: [String: [UInt8]] = [:]) async throws -> [UInt8] {
        var archive = TarArchive(files: files)
        archive.files["till/Chart.yaml"] = Array("{apiVersion: v2, name: till, version: 1.0.0}".utf8)
        return try await archive.compressed(by: SubprocessRunner())
    }

    @Test("Content that exhausts a worker is invalid, and the next job has a new worker")
    func survivesExhaustion() async throws {
        let workers = Workers(commandLine: ["prlimit", "--data=\(200 << 20)", Corbel.path, "content-worker"])
        let (small, large) = (try await chart(), try await chart(["till/a": [UInt8](repeating: 0, count: 99 << 20)]))
        for (archive, message) in [(large, "MiB of memory"), ([1, 2, 3], "the archive is damaged")] {
            let error = await #expect(throws: StatusError.self) {
                try await PackDraft(archive: archive, workers: workers)
            }
            #expect(error?.reason == .invalid && error?.message.contains(message) == true, "\(error?.message ?? "")")
            #expect(try await PackDraft(archive: small, workers: workers).pack.packName == "till")
        }
    }

    @Test("A background worker has the lowest priority, also among sessions")
    func yieldsProcessors() async throws {
        let files = LinuxFiles()
        let read = { (path: String) in String(decoding: try await files.read(path, limit: 1 << 16), as: UTF8.self) }
        let workers = Workers(commandLine: [Corbel.path, "content-worker", "--background"])
        #expect(try await PackDraft(archive: chart(), workers: workers).pack.packName == "till")
        let worker = try #require(try await Corbel.processes(naming: Corbel.path, "content-worker\0--background").first)
        // After the name, the third field is the process group and the 17th the nice value; see proc_pid_stat(5).
        let status = try await read("/proc/\(worker)/stat")
        let fields = try #require(status.split(separator: ")").last).split(separator: " ")
        #expect(fields[2] == "\(worker)" && fields[16] == "19")
        // A kernel may be built without autogroups.
        if let own = try? await read("/proc/self/autogroup") {
            let group = try await read("/proc/\(worker)/autogroup")
            #expect(group.hasSuffix("nice 19\n") && group != own)
        }
        withExtendedLifetime(workers) {}
    }

    @Test("A worker that does not start is not the fault of the content")
    func reportsFailedStart() async throws {
        let workers = Workers(commandLine: ["/nonexistent"])
        let error = await #expect(throws: StatusError.self) { try await PackDraft(archive: chart(), workers: workers) }
        #expect(error?.reason == .serviceUnavailable)
    }
}
