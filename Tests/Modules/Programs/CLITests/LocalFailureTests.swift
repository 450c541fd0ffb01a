import TestSupport
import Testing

@testable import CLI

@Suite("Commands on local files")
struct LocalFailureTests {
    @Test(
        "Errors describe what is wrong with the files, without hints about a server",
        arguments: [
            (["token", "--data-dir", "none"], "no hub has served from this directory"),
            (["audit", "verify", "--data-dir", "none"], "no hub has served from this directory"),
            (["backup", "verify", "none"], "there is no backup at"),
            (["backup", "--data-dir", "none", "--to", "new"], "no hub has served from it"),
            (["backup", "restore", "--from", "none", "--data-dir", "new"], "there is no backup at"),
        ])
    func fileErrorsHaveNoServerHints(words: [String], expected: String) async throws {
        try await ScratchDirectory.with { directory in
            let run = try await CommandLineRun(words, in: directory)
            #expect(run.code == 1 && run.progress.contains(expected), "\(run.progress)")
            #expect(!run.progress.replacing("hint: name a file", with: "").contains("hint: "), "\(run.progress)")
        }
    }

    @Test("A token cannot be for a user name that the hub reserves")
    func rejectsReservedUserName() async throws {
        let run = try await CommandLineRun(["token", "--data-dir", "none", "--user", "system:admin"], in: "/")
        #expect(run.code == 1 && run.progress.contains("system: or corbel:"), "\(run.progress)")
    }
}
