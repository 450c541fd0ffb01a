import Effects
import EffectsLinux
import Testing

@Suite("Memory pages of a program")
struct ProgramPagesTests {
    /// Returns the program's read-only mappings, and their resident sizes in kB.
    private func mappings() async throws -> [(addresses: Range<UInt>, resident: Int)] {
        let program = try CurrentExecutable.path()
        let text = String(decoding: try await LinuxFiles().read("/proc/self/smaps", limit: 64 << 20), as: UTF8.self)
        var addresses: Range<UInt>?
        var mappings: [(Range<UInt>, Int)] = []
        for line in text.split(separator: "\n") {
            let fields = line.split(separator: " ")
            if fields.count >= 6, !fields[1].contains("w"), line.hasSuffix(program) {
                let bounds = fields[0].split(separator: "-").compactMap { UInt($0, radix: 16) }
                addresses = bounds[0]..<bounds[1]
            } else if fields.first == "Rss:", let range = addresses.take() {
                mappings.append((range, Int(fields[1]) ?? 0))
            }
        }
        return mappings
    }

    /// Reads a word of each page, which makes all of the pages resident.
    private func read() async throws -> [UInt] {
        try await mappings().flatMap { mapping in
            stride(from: mapping.addresses.lowerBound, to: mapping.addresses.upperBound, by: 4096)
                .compactMap { UnsafePointer<UInt>(bitPattern: $0)?.pointee }
        }
    }

    @Test("Code and constants are released, and return unchanged when they are used")
    func releasesPages() async throws {
        let content = try await read()
        let before = try await mappings().reduce(0) { $0 + $1.resident }
        try await ProgramPages.release()
        let after = try await mappings().reduce(0) { $0 + $1.resident }
        // Other tests load some pages again before they are counted, but not most of the program.
        #expect(after < before * 3 / 4, "\(before) kB, then \(after) kB")
        // The pages that the dynamic loader has written are read-only too.
        let isUnchanged = try await read() == content
        #expect(isUnchanged)
    }
}
