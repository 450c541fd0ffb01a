public import CorbelAPI

/// The approval of a host, optionally only for one key.
public struct HostApproval: Sendable {
    /// The prefix that the digest of the host's public key must have, or `nil` for any key.
    public var expectedKey: String?

    /// - Parameter expectedKey: At least eight hexadecimal digits, or `nil` to approve the host with any key.
    public init(expectedKey: String? = nil) { self.expectedKey = expectedKey }

    /// Returns the merge patch that approves the host, or `nil` if it is already approved.
    ///
    /// - Throws: ``UserFacingError`` if the host is revoked, or does not have ``expectedKey``.
    public func patch(_ host: EdgeHost) throws(UserFacingError) -> JSONValue? {
        let digest = host.publicKeyDigest
        if let expectedKey {
            guard let digest else {
                throw UserFacingError(
                    "\(host.name) has not registered yet, so its key cannot be compared",
                    hint: "start corbel-agent on it, then repeat the command")
            }
            guard expectedKey.count >= 8 else {
                throw UserFacingError(
                    "\"\(expectedKey)\" is too short to identify a key",
                    hint: "give at least the first eight digits that the host's console shows")
            }
            guard digest.hasPrefix(expectedKey.lowercased()) else {
                throw UserFacingError(
                    "\(host.name) has another key: \(digest)",
                    hint: "if its console shows a different one, another machine is using the host's name")
            }
        }
        guard !host.isRevoked else {
            throw UserFacingError(
                "\(host.name) is revoked",
                hint: "clear spec.revoked if you have the machine back; register any other machine under another name")
        }
        guard !host.isApproved else { return nil }
        var patch = EdgeHost(json: [:])
        patch.isApproved = true
        patch.signingRequestDigest = digest
        return patch.json
    }
}
