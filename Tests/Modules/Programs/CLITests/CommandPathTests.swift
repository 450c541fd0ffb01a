import ArgumentParser
import Testing

@testable import CLI

@Suite("Commands on the command line")
struct CommandPathTests {
    @Test(
        "An unknown command gets a suggestion, and wrong arguments refer to the command's help",
        arguments: [
            (["aply", "-f", "x"], "no command `corbel aply`", "did you mean `corbel apply`?"),
            (["host", "aprove", "host-1"], "no command `corbel host aprove`", "did you mean `corbel host approve`?"),
            (["help", "rolout"], "no command `corbel rolout`", "did you mean `corbel rollout`?"),
            (["status", "site"], "no command `corbel status`", "did you mean `corbel rollout status` or"),
            (["restart", "host-1"], "no command `corbel restart`", "did you mean `corbel host restart`?"),
            (["annotate", "ec", "site"], "no command `corbel annotate`", "for others, use `kubectl` with the same"),
            (
                ["token", "list-all"], "no command `corbel token list-all`",
                "the commands are issue, create, list, revoke"
            ),
            (["backup", "verfy", "a"], "no command `corbel backup verfy`", "did you mean `corbel backup verify`?"),
            (["get"], "error: missing expected argument", "run `corbel help get` to see how to use it"),
            (["host", "approve"], "missing expected argument", "run `corbel help host approve` to see"),
            (["apply", "-f", "x", "--timeout", "5"], "the value '5' is invalid", "run `corbel help apply` to see"),
            (["apply", "-f", "x", "--timeout", "5"], "such as 5s", "run `corbel help apply` to see"),
            (["approve", "site", "-n", ""], "--namespace: must not be empty", "run `corbel help approve`"),
            (["fleet", "start", "x", "-l", ""], "--selector: must not be empty", "run `corbel help fleet start`"),
            (["fleet", "start", "x", "-l", "a=b", "--all"], "either --selector or", "run `corbel help fleet start`"),
            (["connect", "site", "--out", "x", "--", "sh"], "--out: cannot be", "run `corbel help connect` to see"),
            (["-o", "json"], "unknown option '-o'", "run `corbel help` to see the commands"),
            (["backup"], "missing expected argument", "run `corbel help backup` to see the commands"),
            (
                ["backup", "--data-dir", "x"], "missing expected argument '--to",
                "run `corbel help backup create` to see"
            ),
            (
                ["backup", "--data-dir", "x", "--to", "y", "--keep", "0"], "--keep: must be at least 1",
                "run `corbel help backup create` to see"
            ),
            (["token", "--data-dir", "x", "--ttl", "25h"], "--ttl: 25h is not between 1s and 24h", "run `corbel help"),
            (["token", "create", "--ttl", "9999999d"], "--ttl: 9999999d is not between", "run `corbel help token cr"),
            (["token", "create", "--max-uses", "0"], "--max-uses: 0 is not between", "run `corbel help token create`"),
            (["host", "logs", "a", "--timeout", "0s"], "--timeout: 0s is not between", "run `corbel help host logs`"),
        ])
    func invalidArgumentsGetHints(words: [String], message: String, hint: String) async throws {
        let run = try await CommandLineRun(words, in: "/")
        #expect(run.code == 1 && run.progress.contains(message), "\(run.progress)")
        #expect(run.progress.contains("hint: ") && run.progress.contains(hint), "\(run.progress)")
    }

    @Test("With the completion script, a shell still completes files, and kinds too")
    func completesFilesAndKinds() {
        let apply = Apply.completionScript(for: .bash).split(separator: "\n")
        let option = apply.firstIndex { $0.hasSuffix("'-f'|'--filename')") }
        #expect(option.map { apply[$0 + 1].hasSuffix("_add_completions -f") } == true, "\(apply)")
        #expect(Get.completionScript(for: .bash).contains("'edgeclusters'"))
    }

    /// Returns a command and its subcommands, recursively.
    private static func all(below command: any ParsableCommand.Type) -> [any ParsableCommand.Type] {
        [command] + command.configuration.subcommands.flatMap(all)
    }

    /// The parser breaks lines that are wider than the terminal, and keeps existing line breaks.
    @Test("Help fits in 80 columns: a paragraph is one line, and no example is broken")
    func helpFitsInEightyColumns() {
        for command in CorbelCommands.groups.flatMap(\.subcommands).flatMap(Self.all) {
            var isParagraph = false
            for line in command.configuration.discussion.split(separator: "\n", omittingEmptySubsequences: false) {
                let isExample = line.hasPrefix(" ")
                #expect(!isExample || line.count < 80, "\(command): \(line)")
                #expect(!isParagraph || isExample || line.isEmpty, "\(command): \(line)")
                isParagraph = !isExample && !line.isEmpty
            }
        }
    }
}
