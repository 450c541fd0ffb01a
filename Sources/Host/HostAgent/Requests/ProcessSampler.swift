import CorbelAPI
import Effects
import HubSync

/// Measures the processes of a host for one second, as `top` does. See proc_pid_stat(5).
struct ProcessSampler: Sendable {
    struct Sample: Sendable {
        let name: String
        /// The CPU time so far, in hundredths of a second.
        let ticks: Int

        init?(stat: String) {
            // The name may have spaces and parentheses.
            guard let start = stat.firstIndex(of: "("), let end = stat.lastIndex(of: ")"), start < end else {
                return nil
            }
            let fields = stat[end...].split(separator: " ")
            guard fields.count > 13, let user = Int(fields[12]), let system = Int(fields[13]) else { return nil }
            name = String(stat[start..<end].dropFirst())
            ticks = user + system
        }
    }

    let files: any FileStore
    let time: any TimeSource

    func measure() async throws -> HostProcesses {
        let start = time.uptime
        let before = try await samples()
        try await time.sleep(for: .seconds(1))
        let seconds = max((time.uptime - start) / .seconds(1), 1)
        var all: [HostProcesses.Usage] = []
        for (id, sample) in try await samples() {
            var usage = HostProcesses.Usage()
            usage.id = id
            usage.name = sample.name
            usage.millicores = max(0, Int(Double(sample.ticks - (before[id]?.ticks ?? 0)) * 10 / seconds))
            usage.kibibytes = await text("status", of: id).firstMatch(of: #/VmRSS:\s+(\d+)/#).flatMap { Int($0.1) } ?? 0
            usage.pod = Self.pod(inControlGroups: await text("cgroup", of: id))
            all.append(usage)
        }
        return Self.summary(of: all)
    }

    /// Returns the UID in the name of a pod's control group. A static pod has a hash in its place.
    static func pod(inControlGroups text: String) -> String? {
        text.firstMatch(of: #/pod([0-9a-f_-]{32,36})/#).map { String($0.1).replacing("_", with: "-") }
    }

    static func summary(of all: [HostProcesses.Usage]) -> HostProcesses {
        let busiest = all.sorted { ($0.millicores, $0.kibibytes) > ($1.millicores, $1.kibibytes) }
        let largest = Set(all.sorted { $0.kibibytes > $1.kibibytes }.prefix(5))
        var summary = HostProcesses()
        summary.processes = busiest.enumerated().filter { $0 < 10 || largest.contains($1) }.map(\.element)
        summary.pods = Dictionary(grouping: all.filter { $0.pod != nil }) { $0.pod }.map { pod, processes in
            HostProcesses.Usage {
                $0.pod = pod
                $0.millicores = processes.reduce(0) { $0 + $1.millicores }
                $0.kibibytes = processes.reduce(0) { $0 + $1.kibibytes }
            }
        }
        return summary
    }

    private func samples() async throws -> [Int: Sample] {
        var samples: [Int: Sample] = [:]
        for id in try await files.list("/proc").compactMap({ Int($0.name) }).prefix(10_000) {
            samples[id] = Sample(stat: await text("stat", of: id))
        }
        return samples
    }

    /// Returns nothing for a process that has exited.
    private func text(_ file: String, of id: Int) async -> String {
        String(repairing: (try? await files.read("/proc/\(id)/\(file)", limit: 16 << 10)) ?? [])
    }
}
