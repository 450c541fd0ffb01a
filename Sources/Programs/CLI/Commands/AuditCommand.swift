import ArgumentParser
import Audit
import CorbelAPI
import Effects

/// `corbel audit`: searches a hub's audit log, and checks whether it is unaltered.
struct AuditCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "audit", abstract: "Search or verify the audit log of a hub.",
        discussion: """
            A hub logs every write and every denied request to DIR/audit, with the user, the source address \
            and the result. Each line is a JSON object, and the files are named \
            audit-<number of the first line>.log. They never contain request bodies or credentials. Each line \
            contains the SHA-256 digest of the previous line (`previous`) and its own (`digest`), so that a change \
            can be detected:

              corbel audit verify --data-dir /var/lib/corbel
              corbel audit search --outcome denied --since 24h

            When there are more than 32 files of 32 MiB, the oldest are deleted. The chain of digests continues.
            """,
        subcommands: [Search.self, Verify.self])

    struct Verify: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Report lines of an audit log that were altered, removed or moved, and a truncated end.",
            discussion: """
                  corbel audit verify --data-dir /var/lib/corbel
                  corbel audit verify --data-dir /var/lib/corbel -o json
                  corbel audit verify --data-dir /var/lib/corbel --known 1207:9f86d0…

                The exit code is 0 if the log is intact, and 1 if it is not. A line that was being written when the \
                server was killed is reported, but is not damage.

                The digests have no key, so anyone who can write to all of DIR/audit can replace the log with one \
                whose digests match, or truncate it together with head.json. To detect this, store the NUMBER:DIGEST \
                that the command prints on another machine, and pass it with --known next time. A power failure can \
                lose the lines of the last second, so a truncation of only those lines cannot be told from one.
                """)

        @Option(name: .customLong("data-dir"), help: "The data directory of the hub.", completion: .directory)
        var dataDirectory: String

        @Option(
            help: ArgumentHelp(
                "A line and its digest, as printed by an earlier run. May be repeated.", valueName: "number:digest"))
        var known: [String] = []

        @Option(name: [.short, .long], help: "The output format.")
        var output = OutputFormat.table

        func validate() throws { _ = try knownLines() }

        private func knownLines() throws -> [AuditVerifier.KnownLine] {
            try known.map { text in
                let parts = text.split(separator: ":", omittingEmptySubsequences: false)
                guard parts.count == 2, let sequence = Int(parts[0]), sequence > 0, parts[1].utf8.count == 64 else {
                    throw ValidationError("--known: \"\(text)\" is not NUMBER:DIGEST with a digest of 64 digits")
                }
                return .init(sequence: sequence, digest: String(parts[1]))
            }
        }

        func run(in context: CommandContext) async throws -> Int32 {
            let directory = AuditDirectory(path: context.absolute(dataDirectory) + "/audit")
            guard try await context.files.exists(directory.path) else {
                throw StatusError(
                    .notFound, "\(directory.path) does not exist: no hub has served from this directory")
            }
            let report = try await AuditVerifier.verify(directory, files: context.files, known: try knownLines())
            context.terminal.writeResult(output.render(report.json, text: report.text))
            return report.isIntact ? 0 : 1
        }
    }
}

extension AuditVerifier.Report {
    fileprivate var json: JSONValue {
        var json: JSONValue = [
            "intact": .bool(isIntact), "lines": JSONValue(lines), "findings": .array(findings.map(\.json)),
            "digest": .string(digest),
        ]
        json["first"] = first.map { JSONValue($0) }
        json["last"] = last.map { JSONValue($0) }
        return json
    }

    fileprivate var text: String {
        var lines = findings.map { finding in
            let location = finding.line > 0 ? "\(finding.file):\(finding.line)" : finding.file
            return "\(finding.kind.rawValue)  \(location)  \(finding.message)"
        }
        let range = first.flatMap { first in last.map { "lines \(first) to \($0)" } } ?? "no lines"
        lines.append(isIntact ? "the audit log is intact: \(range)" : "the audit log is NOT intact: \(range)")
        if let last, !digest.isEmpty {
            lines.append("keep this elsewhere, and pass it with --known next time: \(last):\(digest)")
        }
        return lines.joined(separator: "\n") + "\n"
    }
}
