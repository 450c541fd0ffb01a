import APICore
import Effects
import Glibc

/// The memory pages of this program's own file.
public enum ProgramPages {
    /// Releases the mapped pages of the program's code (`MADV_DONTNEED`, madvise(2)). The kernel maps the pages in
    /// use again from its cache, so a program that idles for months uses less memory than after its start.
    ///
    /// If the kernel rejects the advice, nothing changes. Mappings with modified pages are left alone.
    public static func releaseCode() async throws {
        let maps = String(repairing: try await LinuxFiles().read("/proc/self/maps", limit: 16 << 20))
        let program = try CurrentExecutable.path()
        for line in maps.split(separator: "\n") {
            guard let mapping = Mapping(line), mapping.path == program, mapping.isCode else { continue }
            _ = madvise(UnsafeMutableRawPointer(bitPattern: mapping.start), Int(mapping.count), MADV_DONTNEED)
        }
    }

    /// A line of `/proc/self/maps`: `start-end permissions offset device inode path`.
    private struct Mapping {
        var start: UInt
        var count: UInt
        /// Whether the mapping is executable and never written, so that all of its pages are in the file.
        var isCode: Bool
        var path: String

        init?(_ line: Substring) {
            let fields = line.split(separator: " ", maxSplits: 5, omittingEmptySubsequences: true)
            let range = fields.first?.split(separator: "-").compactMap { UInt($0, radix: 16) } ?? []
            guard fields.count == 6, range.count == 2, range[0] < range[1] else { return nil }
            start = range[0]
            count = range[1] - range[0]
            isCode = fields[1].contains("x") && !fields[1].contains("w")
            path = String(fields[5].drop { $0 == " " })
        }
    }
}
