import CorbelAPI
import Distributions
import Effects
import HostStateMachine
import HostStorage

/// The diagnostics that a user can request: the agent's state, and the output of a few commands.
struct HostLogs: Sendable {
    let name: String
    /// The agent's last report; `nil` if there is none yet.
    let report: HostReport?
    let effects: HostEffects

    /// The commands, and how many bytes of the end of each output are kept. The hub accepts 1,000,000 in all.
    static func commands(ofLast seconds: Int, sources: [LogSource]) -> [(line: String, limit: Int)] {
        let journal = "journalctl --no-pager --output=short-iso --since=-\(seconds)s"
        let system: [(line: String, limit: Int)] = [
            ("systemctl list-units --failed --no-pager", 10_000),
            // Without the mounts of each container, and without network shares, which may hang.
            ("df --human-readable --local --exclude-type=overlay --exclude-type=tmpfs", 10_000),
            ("ip -brief address", 20_000), ("ip route", 10_000), ("journalctl --no-pager --list-boots", 10_000),
            ("\(journal) --priority=warning _TRANSPORT=kernel", 100_000),
        ]
        let logs = (sources + [.unit("corbel-agent", limit: 200_000)]).map { source -> (line: String, limit: Int) in
            switch source {
            case .unit(let unit, let limit): ("\(journal) --unit=\(unit)", limit)
            case .files(let pattern, let limit): ("tail --lines=100 \(pattern)", limit)
            }
        }
        return system + logs
    }

    func text(ofLast seconds: Int) async -> String {
        var text = "\(name) at \(effects.time.now), corbel-agent \(CorbelVersion.current)\n\n"
        text += CredentialMask.mask(await state())
        // The logs matter most when the disk fails.
        let distribution = (try? await effects.files.installedDistribution()) ?? Distributions.default
        for (line, limit) in Self.commands(ofLast: seconds, sources: distribution.logSources) {
            text += "\n$ \(line)\n" + (await effects.commands.maskedOutput(of: line, limit: limit))
        }
        return text
    }

    /// Returns the agent's report as in the status of a HostMachine, which a host without a cluster does not have, and
    /// both copies of the boot variables.
    private func state() async -> String {
        var machine = HostMachine(name: name)
        report?.write(into: &machine)
        var text = "\(machine.status.prettyText)\n"
        for copy in [0, 1] {
            let bytes = (try? await effects.bootLoader.readCopy(copy)) ?? []
            let variables = BootVariables.decode(bytes).map { _ in bytes.prefix { $0 != UInt8(ascii: "#") } }
            text += "\nboot variables, copy \(copy):\n"
            text += variables.map { String(repairing: $0) } ?? "damaged or missing\n"
        }
        return text
    }
}

extension CommandRunner {
    /// Returns the last `limit` bytes that a line of the shell prints, with credentials masked, or why it cannot run.
    func maskedOutput(of line: String, limit: Int) async -> String {
        let command = Command("sh", ["-c", "\(line) 2>&1 | tail --bytes=\(limit)"], outputLimit: limit)
        do {
            return CredentialMask.mask(String(repairing: try await run(command).output))
        } catch {
            // What the other commands print may still help.
            return CredentialMask.mask("\(error)\n")
        }
    }
}
