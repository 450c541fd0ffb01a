import APIServer
public import CorbelAPI
public import Effects
import HubStorage
import Identity
import PKI

/// Issues bearer tokens with the key in a hub's data directory. No authorization is needed, because read access to that
/// directory already gives full control.
public struct UserTokenIssuer: Sendable {
    /// The user that a token authenticates.
    public struct Bearer: Sendable, Hashable {
        /// The administrator, who may do everything.
        public static let administrator = Bearer(name: "corbel:admin", groups: [UserInfo.mastersGroup])

        let name: String
        let groups: [String]

        private init(name: String, groups: [String]) {
            self.name = name
            self.groups = groups
        }

        /// Creates a user with the permissions that roles grant to this name and to these groups.
        ///
        /// - Throws: `invalid` for an empty name, and for one that is reserved for the hub.
        public init(user: String, groups: [String]) throws(StatusError) {
            if let problem = ReservedNames.problem(user: user, groups: groups) { throw StatusError(.invalid, problem) }
            self.init(name: user, groups: groups)
        }
    }

    private let directory: DataDirectory
    private let random: any RandomSource
    private let time: any TimeSource

    public init(dataDirectory: String, files: any FileStore, time: any TimeSource, random: any RandomSource) {
        directory = DataDirectory(path: dataDirectory, files: files, random: random, time: time)
        self.random = random
        self.time = time
    }

    /// The maximum validity of a token.
    public static let longestValidity = AccessToken.longestValidity

    /// Returns a new token and its expiry time.
    ///
    /// - Throws: `notFound` if no hub has served from the directory.
    public func issue(for bearer: Bearer, validity: Duration) async throws -> (text: String, expires: Timestamp) {
        guard let signer = try await directory.existingTokenSigner() else {
            throw StatusError(
                .notFound,
                "\(directory.path)/pki/tokens.key does not exist: no hub has served from this directory yet")
        }
        let now = time.now
        let claims = AccessToken.Claims(
            subject: bearer.name, groups: bearer.groups, issued: now, expires: now + validity,
            id: random.uuid())
        return (try AccessToken(claims, by: signer).text, claims.expires)
    }
}
