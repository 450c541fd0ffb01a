import ArgumentParser
import CorbelAPI
import Hub

/// The user and the validity of a hub's bearer token.
struct BearerOptions: ParsableArguments, Sendable {
    @Option(name: .customLong("data-dir"), help: "The data directory of the hub.", completion: .directory)
    var dataDirectory: String

    @Option(help: "The user that the token is for. (default: the administrator)")
    var user: String?

    @Option(name: .customLong("group"), help: "A group that the user belongs to. May be repeated.")
    var groups: [String] = []

    @Option(
        help: ArgumentHelp(
            "How long the token is valid, such as 10m or 8h, and at most 24h. (default: 1h)", valueName: "duration"),
        transform: { try DurationArgument($0) })
    var ttl = DurationArgument(.seconds(3600))

    func validate() throws {
        guard ttl.duration > .zero, ttl.duration <= UserTokenIssuer.longestValidity else {
            throw ValidationError("--ttl: \(ttl) is not between 1s and 24h")
        }
        guard groups.isEmpty || user != nil else { throw ValidationError("--group: requires --user") }
    }

    /// Creates a token, and returns it with its expiry.
    func token(in context: CommandContext) async throws -> (text: String, expires: Timestamp) {
        let bearer = try user.map { try UserTokenIssuer.Bearer(user: $0, groups: groups) } ?? .administrator
        try context.becomeOwner(of: dataDirectory)
        let issuer = UserTokenIssuer(
            dataDirectory: context.absolute(dataDirectory), files: context.files, time: context.time,
            random: context.random)
        let token = try await issuer.issue(for: bearer, validity: ttl.duration)
        context.progress.event("the token expires at \(token.expires.rfc3339)")
        return token
    }
}
