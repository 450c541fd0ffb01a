import CorbelAPI
import Effects
import HostStorage
import HubSync

/// Sends a user the lines of the host's journal that a query selects, without credentials in a known form.
struct JournalReader: Sendable {
    private static let cursorPrefix = "-- cursor: "
    /// The most bytes of one reading. Its newest lines are kept.
    private static let byteLimit = 2 << 20
    private static let interval = Duration.seconds(1)

    /// Masking takes a processor for a moment, and the agent needs the others.
    private static let turn = AsyncSemaphore(width: 1)

    let query: JournalQuery
    let effects: HostEffects

    /// The arguments of `journalctl` that select the lines.
    var selection: [String] {
        var arguments = [
            "--all", "--no-pager", "--no-hostname", "--quiet", "--utc", "--output=short-iso", "--show-cursor",
        ]
        if let unit = query.unit {
            arguments.append(unit == JournalQuery.kernel ? "_TRANSPORT=kernel" : "--unit=\(unit)")
        }
        if let boot = query.boot { arguments.append("--boot=\(boot)") }
        if let until = query.until { arguments.append("--until=@\(until.microseconds / 1_000_000)") }
        return arguments
    }

    func serve(_ connection: ByteConnection) async throws {
        try await runTogether([connection.waitUntilClosed, { try await send(to: connection) }])
    }

    private func send(to connection: ByteConnection) async throws {
        var cursor: String?
        repeat {
            // A search looks further back than the lines that it returns.
            let count = query.search == nil ? query.lines : max(query.lines, 5000)
            let start = cursor.map { ["--after-cursor=\($0)"] } ?? ["--lines=\(count)"]
            let script = "journalctl \"$@\" | tail --bytes=\(Self.byteLimit)"
            let result = try await effects.commands.run(
                Command("sh", ["-c", script, "sh"] + selection + start, outputLimit: Self.byteLimit))
            var lines = result.output.split(separator: UInt8(ascii: "\n")).map { String(repairing: $0) }
            guard !lines.isEmpty || result.failureReason.isEmpty else {
                try await connection.sendAll(Array("journalctl: \(result.failureReason)\n".utf8))
                return
            }
            let isFirst = cursor == nil
            // The start of the first line is cut off.
            if result.output.count == Self.byteLimit { lines = Array(lines.dropFirst()) }
            if lines.last?.hasPrefix(Self.cursorPrefix) == true {
                cursor = String(lines.removeLast().dropFirst(Self.cursorPrefix.count))
            }
            await Self.turn.enter()
            let text = selected(from: lines).suffix(isFirst ? query.lines : lines.count).map { $0 + "\n" }.joined()
            Self.turn.leave()
            guard try await connection.sendAll(Array(text.utf8)) else { return }
            if query.follows { try await effects.time.sleep(for: Self.interval) }
        } while query.follows
    }

    /// Applies what `journalctl` cannot: with `--since`, it prints the first lines instead of the last. Masks come
    /// before the search, which would otherwise reveal what they hide.
    func selected(from lines: [String]) -> [String] {
        let since = query.since?.rfc3339.prefix(19) ?? ""
        // The further lines of a message start with spaces.
        let recent = lines.drop { $0.hasPrefix(" ") || $0.prefix(19) < since }
        let masked = CredentialMask.mask(recent.joined(separator: "\n")).split(separator: "\n").map(String.init)
        guard let search = query.search?.lowercased() else { return masked }
        return masked.filter { $0.lowercased().contains(search) }
    }
}
