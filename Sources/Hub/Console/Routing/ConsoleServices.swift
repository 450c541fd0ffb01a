public import APIServer
public import Effects

/// What the console needs from the hub besides its API.
///
/// The members that only one section needs have defaults. The hub sets them in `ConsoleDispatcher+Hub.swift`.
public struct ConsoleServices: Sendable {
    /// Decides which buttons and rows a user sees. The API decides what the user can do.
    public var authorizer: any Authorizer
    /// Returns the user that a token identifies; throws `unauthorized` if the token is not valid.
    public var userOfToken: @Sendable (String) async throws -> UserInfo
    public var fleet: FleetIndex
    /// Takes uploaded bundles and packs.
    public var uploads: UploadArea?
    public var documentation: StaticSite?
    public var libraries: StaticSite?
    /// Whether the hub has a domain for the web services of sites.
    public var opensWebServices = false
    public var time: any TimeSource
    public var random: any RandomSource
    /// Makes the user data of sites.
    public var media: HostMedia?
    /// Returns the URL under which the hub presents its own certificate, and its CA as PEM, for kubeconfigs.
    public var endpoint: @Sendable () async throws -> (url: String, ca: [UInt8]) = { ("", []) }

    public init(
        authorizer: any Authorizer, userOfToken: @escaping @Sendable (String) async throws -> UserInfo,
        fleet: FleetIndex, time: any TimeSource, random: any RandomSource
    ) {
        self.authorizer = authorizer
        self.userOfToken = userOfToken
        self.fleet = fleet
        self.time = time
        self.random = random
    }
}
