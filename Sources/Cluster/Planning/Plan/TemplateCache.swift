import CorbelAPI
public import Profiles
import Synchronization
public import YAML

/// Caches the parsed YAML templates of profiles and packs. Most clusters share them, and parsing dominates the time to
/// resolve a cluster.
///
/// The cache has two generations. When `young` reaches half of the limit, it replaces `old`.
public final class TemplateCache: Sendable {
    private struct State {
        // `JSONValue` compares bytes, whereas `String` would treat canonically equivalent texts as equal.
        var young: [JSONValue: MacroTemplate] = [:]
        var old: [JSONValue: MacroTemplate] = [:]
        /// The total size of the keys of `young`.
        var bytes = 0
    }

    private let limit: Int
    private let parse: ProfileResolver.Parser
    private let state = Mutex(State())

    /// - Parameters:
    ///   - limit: The maximum total size of the cached texts, in bytes.
    ///   - parse: Parses a text that is not in the cache.
    public init(limit: Int = 16 << 20, parse: @escaping ProfileResolver.Parser = MacroTemplate.init(parsing:)) {
        self.limit = limit
        self.parse = parse
    }

    /// Returns the parsed text, for a ``ProfileResolver``.
    public func template(parsing text: String) throws(YAMLError) -> MacroTemplate {
        let key = JSONValue.string(text)
        if let known = state.withLock({ $0.young[key] ?? $0.old[key] }) { return known }
        let template = try parse(text)
        state.withLock { state in
            if state.bytes + text.utf8.count > limit / 2 { state = State(old: state.young) }
            state.young[key] = template
            state.bytes += text.utf8.count
        }
        return template
    }
}
