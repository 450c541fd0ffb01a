import HTML
import Testing
import WebUI

@testable import Console

@Suite("Contents of pages")
struct PageTests {
    @Test(
        "Commands between backticks are marked as code",
        arguments: [
            ("run `corbel <x>` now", "run <code>corbel &lt;x&gt;</code> now"), ("one ` only", "one ` only"), ("", ""),
        ])
    func marksCommandsAsCode(_ text: String, _ markup: String) { #expect(HTML.prose(text).markup == markup) }

    @Test("An error page escapes the text of its error")
    func escapesErrors() async throws {
        let text = try await TestConsole().get("/?project=<script>alert('x')</script>").text
        #expect(!text.contains("<script>") && text.contains("&lt;script&gt;alert(&#39;x&#39;)&lt;/script&gt;"))
    }
}
