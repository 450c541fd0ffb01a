import APICore
import Effects
import Glibc

/// The memory pages of this program's own file.
public enum ProgramPages {
    /// Releases the mapped pages of code and constants (`MADV_DONTNEED`, madvise(2)). The kernel maps the pages in
    /// use again from its cache, so a program that idles for months uses less memory than after its start.
    ///
    /// If the kernel rejects the advice, nothing changes.
    public static func release() async throws {
        // Other files are left alone: their addresses may hold other data by the time of the advice.
        let program = try CurrentExecutable.path()
        for mapping in try await mappings() where mapping.path == program && mapping.equalsItsFile {
            _ = madvise(UnsafeMutableRawPointer(bitPattern: mapping.start), Int(mapping.count), MADV_DONTNEED)
        }
    }

    private static func mappings() async throws -> [Mapping] {
        let text = String(repairing: try await LinuxFiles().read("/proc/self/smaps", limit: 64 << 20))
        var mappings: [Mapping] = []
        for line in text.split(separator: "\n") {
            let fields = line.split(separator: " ", maxSplits: 5)
            if let mapping = Mapping(fields) {
                mappings.append(mapping)
            } else if ["Anonymous:", "Swap:"].contains(fields.first), fields.dropFirst().first != "0" {
                // The dynamic loader writes addresses into some pages, and then makes them read-only.
                mappings[mappings.count - 1].equalsItsFile = false
            }
        }
        return mappings
    }

    /// An entry of `/proc/self/smaps`, which starts with the line `start-end permissions offset device inode path`.
    private struct Mapping {
        var start: UInt
        var count: UInt
        /// Whether the mapping is read-only and has never been written, so that all of its pages are in the file.
        var equalsItsFile: Bool
        var path: String

        init?(_ fields: [Substring]) {
            let range = fields.first?.split(separator: "-").compactMap { UInt($0, radix: 16) } ?? []
            guard fields.count >= 5, range.count == 2, range[0] < range[1] else { return nil }
            start = range[0]
            count = range[1] - range[0]
            equalsItsFile = ["r--p", "r-xp"].contains(fields[1])
            path = String(fields.dropFirst(5).joined().drop { $0 == " " })
        }
    }
}
