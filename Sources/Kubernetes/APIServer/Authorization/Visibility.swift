import APIMachinery
import CorbelAPI

/// Which objects an allowed request may return.
struct Visibility: Sendable {
    private let judge: (@Sendable (Unstructured) async -> Bool)?

    static let everything = Visibility(judge: nil)
    static let nothing = Visibility { _ in false }

    private init(judge: (@Sendable (Unstructured) async -> Bool)?) { self.judge = judge }

    /// - Parameter judge: A closure that returns whether an object is visible.
    init(_ judge: @escaping @Sendable (Unstructured) async -> Bool) { self.judge = judge }

    var isEverything: Bool { judge == nil }

    func shows(_ object: Unstructured) async -> Bool { await judge?(object) ?? true }
}

extension APIServer {
    /// Authorizes a request, and returns which of the objects it reads the user may see.
    ///
    /// - Throws: `forbidden` if the request is not allowed.
    func authorize(_ attributes: RequestAttributes) async throws -> Visibility {
        let authorizer = configuration.authorizer
        switch await authorizer.decide(attributes) {
        case .allowed: return .everything
        case .confined: return Visibility { await authorizer.maySee($0, user: attributes.user) }
        case .refused: throw attributes.refusal
        }
    }

    /// Authorizes a list or a watch. A request that selects a single object by name is also allowed to users who may
    /// only access that object.
    ///
    /// - Throws: `forbidden` if the request is not allowed.
    func authorize(_ attributes: RequestAttributes, selecting fields: FieldSelector) async throws -> Visibility {
        let name = fields.exactValue(of: ["metadata", "name"])
        guard let name, attributes.name.isEmpty, ["list", "watch"].contains(attributes.verb),
            await !configuration.authorizer.decide(attributes).isAllowed
        else { return try await authorize(attributes) }
        var single = attributes
        single.name = name
        return try await authorize(single)
    }

    /// - Throws: `forbidden` if the request is not allowed.
    func authorize(_ attributes: PathAttributes) async throws {
        guard await configuration.authorizer.decide(attributes).isAllowed else { throw attributes.refusal }
    }
}
