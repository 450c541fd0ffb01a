/// A user account on the host. Passwords are accepted only as crypt(5) hashes, never in plain text.
public struct UserAccount: Sendable, Hashable {
    public var name: String
    public var passwordHash: String?
    public var authorizedKeys: [String] = []
    public var groups: [String] = []
    public var primaryGroup: String?
    public var shell: String?
    public var homeDirectory: String?
    public var gecos: String?
    public var uid: Int?
    public var isSystem = false
    public var createsHome = true
    /// Whether password login is disabled.
    public var locksPassword = true

    public init(name: String) { self.name = name }
}
