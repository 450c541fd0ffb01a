import Effects
import EffectsLinux
import Testing

@Suite("Memory pages of a program")
struct ProgramPagesTests {
    /// Returns the resident size of the program's code in kB.
    private func residentCode() async throws -> Int {
        let program = try CurrentExecutable.path()
        let text = String(decoding: try await LinuxFiles().read("/proc/self/smaps", limit: 64 << 20), as: UTF8.self)
        var isCode = false
        var sum = 0
        for line in text.split(separator: "\n") {
            let fields = line.split(separator: " ", omittingEmptySubsequences: true)
            if fields.first?.contains("-") == true, fields.count >= 5 {
                isCode = fields[1].contains("x") && line.hasSuffix(program)
            } else if isCode, line.hasPrefix("Rss:"), fields.count == 3 {
                sum += Int(fields[1]) ?? 0
            }
        }
        return sum
    }

    /// Reads a byte of each page of the program's code, so that all of them are resident.
    private func readCode() async throws -> [UInt8] {
        let program = try CurrentExecutable.path()
        let text = String(decoding: try await LinuxFiles().read("/proc/self/maps", limit: 16 << 20), as: UTF8.self)
        var bytes: [UInt8] = []
        for line in text.split(separator: "\n") where line.contains(" r-xp ") && line.hasSuffix(program) {
            let range = line.prefix { $0 != " " }.split(separator: "-").compactMap { UInt($0, radix: 16) }
            for page in stride(from: range[0], to: range[1], by: 4096) {
                if let pointer = UnsafePointer<UInt8>(bitPattern: page) { bytes.append(pointer.pointee) }
            }
        }
        return bytes
    }

    @Test("Code pages are released, and loaded again when they are used")
    func releasesCodePages() async throws {
        // Other tests load some pages again before they are counted, but not most of the program.
        #expect(try await !readCode().isEmpty)
        let before = try await residentCode()
        try await ProgramPages.releaseCode()
        let after = try await residentCode()
        #expect(after > 0 && after < before * 3 / 4, "\(before) kB, then \(after) kB")
    }
}
