import ArgumentParser
import CorbelAPI

extension CompletionKind {
    /// The plurals of Corbel's own kinds, which a shell can offer without a server.
    static var kinds: CompletionKind {
        .list(ResourceRegistry.hub.definitions.filter { $0.group == APIGroup.corbel }.map(\.plural))
    }
}
