public import APIServer
import Accounts

extension UserInfo {
    /// Creates the user that a verified JSON Web Token identifies. `tokenID` appears in the audit log.
    public init(bearer name: String, groups: [String], tokenID: String?) {
        self.init(
            name: name, groups: groups.filter { $0 != Self.authenticatedGroup } + [Self.authenticatedGroup],
            extra: tokenID.map { [CredentialID.extraKey: ["JTI=\($0)"]] } ?? [:])
    }
}
