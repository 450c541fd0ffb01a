import CorbelAPI
public import Profiles
import Synchronization
public import YAML

/// A cache of parsed texts of profiles and packs. Most clusters share them, and parsing takes most of the time in which
/// a cluster is resolved.
///
/// It holds texts up to a number of bytes, and then drops the older half at once.
public final class TemplateCache: Sendable {
    private struct State {
        // The keys are JSON values, which are compared by their bytes. Strings that only look the same would be equal.
        var young: [JSONValue: MacroTemplate] = [:]
        var old: [JSONValue: MacroTemplate] = [:]
        /// The length of the young texts.
        var bytes = 0
    }

    private let limit: Int
    private let parse: ProfileResolver.Parser
    private let state = Mutex(State())

    /// - Parameters:
    ///   - limit: The total length of the texts in bytes.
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
