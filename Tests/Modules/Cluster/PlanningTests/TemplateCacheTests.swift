import Profiles
import Synchronization
import Testing
import YAML

@testable import Planning

@Suite("Template cache")
struct TemplateCacheTests {
    /// Returns the texts that a cache parses when `texts` are looked up in order.
    private func parsed(of texts: [String], limit: Int) throws -> [String] {
        let parsed = Mutex<[String]>([])
        let cache = TemplateCache(limit: limit) { (text) throws(YAMLError) in
            parsed.withLock { $0.append(text) }
            return try MacroTemplate(parsing: text)
        }
        for text in texts { _ = try cache.template(parsing: text) }
        return parsed.withLock { $0 }
    }

    @Test("A text is parsed once, until it is evicted")
    func parsesOnceUntilEvicted() throws {
        let texts = ["a: 1", "a: 1", "b: 1", "a: 1", "b: 1", "c: 1", "b: 1", "a: 1"]
        #expect(try parsed(of: texts, limit: 8) == ["a: 1", "b: 1", "c: 1", "a: 1"])
    }

    @Test("Texts that look the same, but have different bytes, are parsed separately")
    func comparesTextsByBytes() throws {
        #expect(try parsed(of: ["a: \u{E9}", "a: e\u{301}"], limit: 1000).count == 2)
    }
}
