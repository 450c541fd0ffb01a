import CorbelAPI
import Effects
import EffectsLinux
import TestSupport
import Testing

@testable import HubStorage

@Suite("The data directory", .timeLimit(.minutes(2)))
struct DataDirectoryTests {
    private let files = LinuxFiles()

    @Test("Preparing a new or an older directory writes the current version", arguments: [nil, "0\n"])
    func writesCurrentVersion(written: String?) async throws {
        let files = MemoryFiles(written.map { ["/data/VERSION": $0] } ?? [:])
        try await DataDirectory(path: "/data", files: files, random: CountedRandom(), time: ManualClock()).prepare()
        #expect(files.texts["/data/VERSION"] == "\(DataDirectory.version)\n")
    }

    @Test("A directory of a newer version is refused and left unchanged")
    func rejectsNewerLayout() async throws {
        try await ScratchDirectory.with { directory in
            try await files.writeDurably(directory + "/VERSION", Array("99\n".utf8), mode: 0o600)
            let before = try await files.list(directory)
            do {
                try await RunningHub.serve(from: directory) { _ in }
                Issue.record("a newer directory is accepted")
            } catch let error as StatusError {
                #expect(error.message.contains("newer version of Corbel"))
                #expect(error.message.contains("layout 99"))
            }
            #expect(try await files.list(directory) == before)
            #expect(try await files.read(directory + "/VERSION", limit: 10) == Array("99\n".utf8))
        }
    }

    @Test("The CA, the certificates and the administrator's credentials survive a restart")
    func credentialsSurviveRestart() async throws {
        try await ScratchDirectory.with { directory in
            var seen: [[UInt8]] = []
            for _ in 0..<2 {
                try await RunningHub.serve(from: directory) { _ in }
                seen.append(try await files.read(directory + "/pki/ca.pem", limit: 1 << 16))
                seen.append(try await files.read(directory + "/pki/admin.pem", limit: 1 << 16))
            }
            #expect(seen[0] == seen[2])
            #expect(seen[1] == seen[3])
            for name in ["pki/ca.key", "pki/admin.key", "pki/server.key", "admin.kubeconfig"] {
                #expect(try await files.entry(at: "\(directory)/\(name)")?.mode == 0o600, "\(name)")
            }
        }
    }
}
