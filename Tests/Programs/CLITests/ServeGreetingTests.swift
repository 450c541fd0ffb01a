import ArgumentParser
import Testing

@testable import CLI

@Suite("What corbel serve says once it is ready")
struct ServeGreetingTests {
    @Test(
        "A hub that listens everywhere, but has no name for other machines, says so",
        arguments: [
            ("https://127.0.0.1:7443", "0.0.0.0:7443", true), ("https://127.0.0.1:7443", "[::]:7443", true),
            ("https://127.0.0.1:7443", "127.0.0.1:7443", false),
            ("https://hub.example.com:7443", "0.0.0.0:7443", false),
        ])
    func names(url: String, listen: String, warns: Bool) throws {
        let serve = try Serve.parse(["--data-dir", "data", "--listen", listen])
        let text = serve.greeting(url: url, kubeconfigPath: "admin.kubeconfig")
        #expect(text.hasPrefix("serving on \(url)\n") && text.contains("--tls-san") == warns, "\(text)")
    }
}
