import ArgumentParser
import Testing

@testable import CLI

@Suite("Startup message of corbel serve")
struct ServeBannerTests {
    @Test(
        "A hub that listens on all addresses warns if it has no external name",
        arguments: [
            ("https://127.0.0.1:7443", "0.0.0.0:7443", true), ("https://127.0.0.1:7443", "[::]:7443", true),
            ("https://127.0.0.1:7443", "127.0.0.1:7443", false),
            ("https://hub.example.com:7443", "0.0.0.0:7443", false),
        ])
    func warnsWithoutExternalName(url: String, listen: String, warns: Bool) throws {
        let serve = try Serve.parse(["--data-dir", "data", "--listen", listen])
        let text = serve.banner(url: url, kubeconfigPath: "admin.kubeconfig", setupCode: "ABCD")
        #expect(text.contains("\(url)/setup") && text.contains("ABCD"), "\(text)")
        #expect(text.hasPrefix("serving on \(url)\n") && text.contains("--tls-san") == warns, "\(text)")
    }

    @Test("A hub without controllers says so, and does not refer to a console")
    func omitsConsole() throws {
        let serve = try Serve.parse(["--data-dir", "data", "--no-controllers"])
        let text = serve.banner(url: "https://hub", kubeconfigPath: "admin.kubeconfig", setupCode: "ABCD")
        #expect(text.contains("--no-controllers") && !text.contains("/setup"), "\(text)")
    }
}
