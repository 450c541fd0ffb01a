import CorbelAPI
import Distributions
import Effects
import HostStorage
import HubSync

/// Finds the stopped services of a host and what fills its disk, and starts a service again.
struct HostDiagnostics: Sendable {
    /// A directory on the disk for persistent data.
    let directory: String
    let effects: HostEffects

    func diagnosis() async -> HostDiagnosis {
        var diagnosis = HostDiagnosis()
        diagnosis.units = await units()
        diagnosis.diskBytes = (try? await effects.files.totalBytes(at: directory)) ?? 0
        diagnosis.freeBytes = (try? await effects.files.freeBytes(at: directory)) ?? 0
        // Persistent paths are bind mounts of directories in the data directory. `du` counts each file under the first
        // name that it finds, so the names that users know come first.
        let search = """
            timeout 15 du --all --one-file-system --block-size=1 --max-depth=3 --threshold=1M --exclude="$0/state" \
                /var/lib/containerd /var/lib/kubelet /var/lib/* /var/* /home /opt /root /srv 2> /dev/null |
                sort -rn | head -n 300
            """
        diagnosis.largest = Self.largest(in: await lines(of: Command("sh", ["-c", search, directory])))
        return diagnosis
    }

    /// Returns the twelve largest entries in the output of `du`, without directories that their entries mostly explain.
    static func largest(in lines: [String]) -> [String: Int64] {
        let sizes = lines.compactMap { line -> (path: String, bytes: Int64)? in
            let fields = line.split(separator: "\t", maxSplits: 1)
            return fields.count == 2 ? Int64(fields[0]).map { (String(fields[1]), $0) } : nil
        }
        // Only containerd may delete its images, so its directory is one entry.
        .filter { !$0.path.hasPrefix("/var/lib/containerd/") }
        let telling = sizes.filter { outer in
            sizes.filter { $0.path.parentDirectory == outer.path }.reduce(0) { $0 + $1.bytes } < outer.bytes / 10 * 8
        }
        return Dictionary(telling.prefix(12).map { ($0.path, $0.bytes) }, uniquingKeysWith: max)
    }

    /// Starts a stopped unit. Returns why that has failed; empty if it has not.
    func failure(toStart name: String) async -> String {
        guard await units().contains(where: { $0.name == name && $0.isStopped }) else {
            return "\(name) is not one of the host's stopped services"
        }
        do {
            try await effects.services.start(name)
            return ""
        } catch {
            return (error as? EffectError)?.message ?? "\(error)"
        }
    }

    private func units() async -> [HostDiagnosis.Unit] {
        var names = ["corbel-agent"]
        if await (try? effects.files.exists(StateFile.settings.path(in: directory))) == true {
            let distribution = (try? await effects.files.installedDistribution()) ?? Distributions.default
            for case .unit(let name, _) in distribution.logSources { names.append(name) }
        }
        let failed = await lines(
            of: Command("systemctl", ["list-units", "--failed", "--type=service", "--plain", "--no-legend"])
        )
        .map { $0.prefix { $0 != " " }.replacing(".service", with: "") }.map(String.init)
        var units: [HostDiagnosis.Unit] = []
        for name in names + failed.filter({ !names.contains($0) }).prefix(50) {
            if let state = try? await effects.services.state(of: name) {
                units.append(.init(name: name, state: "\(state)"))
            }
        }
        return units
    }

    private func lines(of command: Command) async -> [String] {
        let output = (try? await effects.commands.run(command))?.output ?? []
        return String(repairing: output).split(separator: "\n").map(String.init)
    }
}
