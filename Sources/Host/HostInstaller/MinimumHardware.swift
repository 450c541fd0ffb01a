/// The least hardware that a host should have: 2 cores, 8 GB of memory and an SSD of 100 GB.
enum MinimumHardware {
    private static let gigabyte: Int64 = 1_000_000_000

    /// Returns what a machine lacks, in words for anyone.
    ///
    /// - Parameters:
    ///   - processors: The content of `/proc/cpuinfo`.
    ///   - memory: The content of `/proc/meminfo`.
    static func shortfalls(processors: String, memory: String, disk: MachineDisk) -> [String] {
        let cores = processors.split(separator: "\n").count { $0.hasPrefix("processor") }
        let total = memory.split(separator: "\n").first { $0.hasPrefix("MemTotal:") }
        let bytes = (total.flatMap { Int64($0.filter(\.isNumber)) } ?? 0) * 1024
        var shortfalls: [String] = []
        if cores < 2 { shortfalls.append("It has one processor core, but should have 2.") }
        // Firmware, graphics and the kernel keep a part of the memory, which is not counted.
        if bytes < 7 * gigabyte {
            shortfalls.append("It has \((bytes + gigabyte / 2) / gigabyte) GB of memory, but should have 8 GB.")
        }
        if disk.size < 100 * gigabyte {
            shortfalls.append("Its disk has \(disk.size / gigabyte) GB, but should have 100 GB.")
        }
        if disk.isRotational { shortfalls.append("Its disk is a hard disk, but should be an SSD.") }
        return shortfalls
    }
}
