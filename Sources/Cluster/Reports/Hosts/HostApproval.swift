public import CorbelAPI

/// The approval of a host for one key. Any machine can use a host's name, so a name alone approves only a key that a
/// token, a certificate or a user has already tied to the EdgeHost.
public struct HostApproval: Sendable {
    /// The code on the machine's screen, if the user has given it.
    public let code: PairingCode?

    /// - Throws: ``UserFacingError`` if `code` is not a pairing code.
    public init(code text: String?) throws(UserFacingError) {
        let code = text.flatMap { PairingCode($0) }
        if let text, code == nil {
            throw UserFacingError(
                "\"\(text.prefix(80))\" is not a pairing code",
                hint: "give the \(PairingCode.length) digits and letters that the machine's screen shows")
        }
        self.code = code
    }

    /// Returns the approved EdgeHost of a machine that the hub does not know yet.
    ///
    /// - Throws: ``UserFacingError`` if there is no code.
    public func newHost(_ key: ObjectKey) throws(UserFacingError) -> EdgeHost {
        guard let code else { throw Self.missingCode("the project \(key.namespace) has no host \(key.name)") }
        var host = EdgeHost(namespace: key.namespace, name: key.name)
        host.isApproved = true
        host.signingRequestDigest = code.digits
        return host
    }

    /// Returns the merge patch that approves the host, or `nil` if it is already approved for that key.
    ///
    /// - Throws: ``UserFacingError`` if the host is revoked or has another key, or if nothing identifies its key.
    public func patch(_ host: EdgeHost) throws(UserFacingError) -> JSONValue? {
        guard !host.isRevoked else {
            throw UserFacingError(
                "\(host.name) is revoked",
                hint: "clear spec.revoked if you have the machine back; register any other machine under another name")
        }
        guard let digest = try digest(of: host) else { return nil }
        var patch = EdgeHost(json: [:])
        patch.isApproved = true
        patch.signingRequestDigest = digest
        return patch.json
    }

    /// Returns the digest to approve; `nil` if there is nothing to change.
    private func digest(of host: EdgeHost) throws(UserFacingError) -> String? {
        guard let code else {
            if host.isApproved { return nil }
            let vouchedFor = host.signingRequestDigest ?? (host.registrationToken == nil ? nil : host.publicKeyDigest)
            guard let vouchedFor else { throw Self.missingCode("any machine can use the name \(host.name)") }
            return vouchedFor
        }
        guard let digest = host.publicKeyDigest else {
            // Until the host connects, a mistyped code can be corrected.
            return host.isApproved && host.signingRequestDigest == code.digits ? nil : code.digits
        }
        guard code.matches(digest) else {
            throw UserFacingError(
                "\(host.name) has registered with another pairing code, \(PairingCode(ofKey: digest))",
                hint: "if the screen does not show that one, another machine has the name: delete the EdgeHost if that "
                    + "machine is not yours, and approve again")
        }
        return host.isApproved ? nil : digest
    }

    private static func missingCode(_ reason: String) -> UserFacingError {
        UserFacingError(reason, hint: "add --code with the pairing code that the machine's screen shows")
    }
}
