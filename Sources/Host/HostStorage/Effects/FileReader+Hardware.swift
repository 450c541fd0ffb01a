public import CorbelAPI
public import Effects

extension FileReader {
    /// Returns the machine's memory and processors, which are omitted on a machine without `/proc`.
    public func hardware() async throws -> HostInventory {
        var inventory = HostInventory()
        inventory.memoryBytes = try await memory("MemTotal")
        guard try await exists("/proc/cpuinfo") else { return inventory }
        let lines = String(repairing: try await read("/proc/cpuinfo", limit: 4 << 20))
        let processors = lines.split(separator: "\n").count { $0.hasPrefix("processor") }
        if processors > 0 { inventory.processors = processors }
        return inventory
    }

    /// Returns a field of `/proc/meminfo`, such as `MemTotal`, in bytes; `nil` if there is none.
    public func memory(_ field: String) async throws -> Int64? {
        guard try await exists("/proc/meminfo") else { return nil }
        let text = String(repairing: try await read("/proc/meminfo", limit: 1 << 20))
        let line = text.split(separator: "\n").first { $0.hasPrefix("\(field):") }
        let kilobytes = line?.split(separator: " ").dropFirst().first.flatMap { Int64($0) }
        return kilobytes.map { $0 * 1024 }
    }
}
