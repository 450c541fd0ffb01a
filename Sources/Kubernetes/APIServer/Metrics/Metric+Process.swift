import CorbelAPI
public import Effects

extension Metric {
    /// Linux reports times in hundredths of a second on all architectures that Corbel supports (`USER_HZ`).
    private static let ticksPerSecond = 100

    /// Returns the CPU time, memory and open files of this process, under the names that Prometheus' client libraries
    /// use. What cannot be read from `/proc` is missing.
    public static func ofProcess(_ files: any FileReader) async -> [Metric] {
        func words(in name: String) async -> [Substring] {
            let bytes = (try? await files.read("/proc/self/\(name)", limit: 1 << 16)) ?? []
            return String(repairing: bytes).split(whereSeparator: \.isWhitespace)
        }
        // In proc_pid_stat(5), utime and stime are the 12th and 13th field after the name, which may contain spaces.
        let stat = await words(in: "stat").split { $0.hasSuffix(")") }.last ?? []
        let ticks = stat.dropFirst(11).prefix(2).compactMap { Int($0) }
        let kilobytes = await words(in: "status").drop { $0 != "VmRSS:" }.dropFirst().first.flatMap { Int($0) }
        var cpu = Metric("process_cpu_seconds_total", "CPU time in seconds.", ticks.isEmpty ? nil : ticks.reduce(0, +))
        cpu.divisor = ticksPerSecond
        return [
            cpu, Metric("process_resident_memory_bytes", "Resident memory in bytes.", kilobytes.map { $0 * 1024 }),
            Metric("process_open_fds", "Open file descriptors.", try? await files.list("/proc/self/fd").count),
        ]
    }
}
