import APIMachinery
import CorbelAPI

/// Which objects an allowed request may return.
struct Visibility: Sendable {
    private let predicate: (@Sendable (Unstructured) async -> Bool)?

    static let everything = Visibility(predicate: nil)
    static let nothing = Visibility { _ in false }

    private init(predicate: (@Sendable (Unstructured) async -> Bool)?) { self.predicate = predicate }

    /// - Parameter predicate: Returns whether an object is visible.
    init(_ predicate: @escaping @Sendable (Unstructured) async -> Bool) { self.predicate = predicate }

    var isEverything: Bool { predicate == nil }

    func shows(_ object: Unstructured) async -> Bool { await predicate?(object) ?? true }
}

extension APIServer {
    /// Authorizes a request, and returns which objects the user may see in the response.
    ///
    /// - Throws: `forbidden` if the request is not allowed.
    func authorize(_ attributes: RequestAttributes) async throws -> Visibility {
        let authorizer = configuration.authorizer
        switch await authorizer.decide(attributes) {
        case .allowed: return .everything
        case .confined: return Visibility { await authorizer.maySee($0, user: attributes.user) }
        case .denied: throw attributes.forbiddenError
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
        guard await configuration.authorizer.decide(attributes).isAllowed else { throw attributes.forbiddenError }
    }
}
