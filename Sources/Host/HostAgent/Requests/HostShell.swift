import CorbelAPI
import Effects
import HostStorage
import HubSync
import Logging

/// A root shell for a user of the hub. The hub checks the permission, limits the time and records the output.
struct HostShell: Sendable {
    /// In a scope of its own, a shell neither takes the agent's reserved resources nor ends the agent with it.
    private static let script = """
        exec <> "$0" >&0 2>&0
        cd /root || cd /
        shell=$(command -v bash || echo sh)
        [ -d /run/systemd/system ] && systemd-run --scope --quiet true &&
            exec systemd-run --scope --quiet --collect --description="$1" "$shell" -l
        exec "$shell" -l
        """

    let record: StateStore
    let effects: HostEffects
    let logger: Logger

    /// Returns when the shell has ended, the user has gone, or a person at the site has forbidden shells.
    func serve(_ connection: ByteConnection, of user: String) async throws {
        guard try await !isForbidden() else { return try await refuse(connection) }
        logger.notice("a user has opened a shell", metadata: ["user": "\(user)"])
        defer { logger.notice("a user's shell has ended", metadata: ["user": "\(user)"]) }
        try await run(on: effects.openTerminal(), for: connection, of: user)
    }

    private func refuse(_ connection: ByteConnection) async throws {
        let text = "\r\nA person at the site has forbidden shells in this host's local UI.\r\n"
        try await connection.sendAll(Array(text.utf8))
    }

    private func run(on terminal: any PseudoTerminal, for connection: ByteConnection, of user: String) async throws {
        terminal.resize(columns: 80, rows: 24)
        // The leader of a new session gets the terminal that it opens first as its own.
        var command = Command(
            "setsid", ["--wait", "sh", "-c", Self.script, terminal.path, "Shell of \(user)"], timeout: .seconds(86_400))
        command.environment.merge(["TERM": "xterm-256color", "HOME": "/root", "LC_ALL": "C.UTF-8"]) { $1 }
        let ended = Signal()
        try await runTogether([
            { [command] in
                _ = try await effects.commands.run(command)
                ended.send()
                await Signal().wait()
            },
            { try await show(terminal, to: connection, until: ended) },
            { try await type(from: connection, into: terminal) },
        ])
    }

    /// Sends all output, also that which is left when the shell has ended.
    private func show(_ terminal: any PseudoTerminal, to connection: ByteConnection, until ended: Signal) async throws {
        while try await !isForbidden() {
            let isLast = ended.isSent
            let output = try await terminal.read()
            guard !(isLast && output.isEmpty), try await connection.sendAll(output) else { return }
        }
        try await refuse(connection)
    }

    private func type(from connection: ByteConnection, into terminal: any PseudoTerminal) async throws {
        var decoder = TerminalInput.Decoder()
        // The output may be stalled, and then notices no ban.
        for try await chunk in connection.received where try await !isForbidden() {
            for input in decoder.decode(chunk) {
                switch input {
                case .keys(let keys): try await terminal.write(keys)
                case .resize(let columns, let rows): terminal.resize(columns: columns, rows: rows)
                }
            }
        }
    }

    private func isForbidden() async throws -> Bool { try await effects.files.exists(record.path(of: .shellBan)) }
}
