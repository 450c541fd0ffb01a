import Profiles
import Synchronization
import Testing
import YAML

@testable import Hub

@Suite("Parsed texts of profiles")
struct TemplateCacheTests {
    /// Returns the texts that a cache parses when it is asked for `texts`.
    private func parsed(of texts: [String], limit: Int) throws -> [String] {
        let parsed = Mutex<[String]>([])
        let cache = TemplateCache(limit: limit) { (text) throws(YAMLError) in
            parsed.withLock { $0.append(text) }
            return try MacroTemplate(parsing: text)
        }
        for text in texts { _ = try cache.template(parsing: text) }
        return parsed.withLock { $0 }
    }

    @Test("A text is parsed once, until the cache has dropped it for newer ones")
    func reuse() throws {
        let texts = ["a: 1", "a: 1", "b: 1", "a: 1", "b: 1", "c: 1", "b: 1", "a: 1"]
        #expect(try parsed(of: texts, limit: 8) == ["a: 1", "b: 1", "c: 1", "a: 1"])
    }

    @Test("Texts that look the same, but have different bytes, are parsed separately")
    func normalization() throws {
        #expect(try parsed(of: ["a: \u{E9}", "a: e\u{301}"], limit: 1000).count == 2)
    }
}
