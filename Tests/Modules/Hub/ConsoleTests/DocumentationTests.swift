import APIMachinery
import APIServer
import CorbelAPI
import Effects
import EffectsLinux
import TestSupport
import Testing

@testable import Console

@Suite("The documentation at the hub")
struct DocumentationTests {
    @Test("Anybody gets the files of the site, and nobody gets a file beside it")
    func servesOnlyTheSite() async throws {
        try await ScratchDirectory.with { directory in
            let files = LinuxFiles()
            try await files.makeDirectory("\(directory)/site/how-to", mode: 0o700)
            for name in ["site/index.html", "site/how-to/a.html", "site/.hidden", "secret"] {
                try await files.writeDurably("\(directory)/\(name)", Array(name.utf8), mode: 0o600)
            }
            let console = try await TestConsole(configure: { services, _ in
                services.documentation = StaticSite(.documentation, directory: "\(directory)/site", files: files)
            })
            #expect(await console.get("/docs/", as: .anonymous).bytes == Array("site/index.html".utf8))
            #expect(await console.get("/docs/how-to/a.html").fields["x-content-type-options"] == "nosniff")
            #expect(await console.get("/docs").fields["location"] == "/docs/")
            for path in ["../secret", "how-to/../../secret", "/\(directory)/secret", ".hidden", "how-to"] {
                #expect(await console.get("/docs/\(path)").status == 404, "\(path)")
            }
        }
    }

    @Test("A hub without the site says how to get it")
    func explainsAbsence() async throws {
        let reply = try await TestConsole().get("/docs/")
        #expect(reply.status == 404 && String(repairing: reply.bytes).contains("make docs"))
    }
}
