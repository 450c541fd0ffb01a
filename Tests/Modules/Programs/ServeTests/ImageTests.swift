import CorbelAPI
import Effects
import EffectsLinux
import Glibc
import Networking
import TestSupport
import Testing

@Suite("Operating OS images", .timeLimit(.minutes(4)))
struct ImageTests {
    private static let files = LinuxFiles()

    /// A host's disk is slower than its network, so without backpressure a download would fill its memory.
    @Test("An image that is read slowly stays at the server, and does not fill the memory of the host")
    func slowReaderAppliesBackpressure() async throws {
        try await ScratchDirectory.with { directory in
            let images = directory + "/data/registry/blobs/default"
            let digest = String(repeating: "0", count: 64)
            try await Self.files.makeDirectory(images, mode: 0o700)
            let made = try await SubprocessRunner().run(Command("truncate", ["--size=1G", "\(images)/\(digest)"]))
            try #require(made.isSuccess)
            try await ServeProcess.run(in: directory + "/data") { server in
                defer { server.send(SIGTERM) }
                let request = HTTPRequest(
                    "GET", server.url + "/v2/default/content/blobs/sha256:\(digest)", isBulk: true)
                let stream = try await server.httpClient().open(request)
                #expect(stream.status == 200)
                let before = try await Self.memory()
                var (received, growth) = (0, Int.max)
                for try await bytes in stream.body {
                    received += bytes.count
                    // Concurrent tests allocate memory briefly, so use the lowest of many samples.
                    if received > 2 << 20 { growth = min(growth, try await Self.memory() - before) }
                    if received > 4 << 20 { break }
                    try await SystemClock().sleep(for: .milliseconds(10))
                }
                #expect(received > 4 << 20)
                #expect(growth < 100)
            }
        }
    }

    /// Returns the resident memory of this process, in megabytes.
    private static func memory() async throws -> Int {
        let status = String(decoding: try await files.read("/proc/self/status", limit: 1 << 16), as: UTF8.self)
        let line = try #require(status.split(separator: "\n").first { $0.hasPrefix("VmRSS:") })
        return try #require(Int(line.filter(\.isNumber))) / 1024
    }
}
