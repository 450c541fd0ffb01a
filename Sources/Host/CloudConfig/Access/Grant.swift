/// Access to a host that Corbel has given, and takes back once no document gives it.
///
/// A host records a grant where it is lost together with the access. A key has the comment ``keyMarker``. Every other
/// grant has an empty file in ``directory``, which a new OS image replaces along with /etc/passwd.
struct Grant: Sendable, Hashable {
    enum Kind: String, Sendable {
        case account, password, sudo, group, key
    }

    static let directory = "/etc/corbel/grants"
    static let keyMarker = "corbel-managed"

    var user: String
    var kind: Kind
    /// The group's name, or the key's line.
    var detail = ""

    /// The name of the grant's file.
    var name: String { "\(user):\(kind.rawValue):\(detail)" }
    var path: String { "\(Self.directory)/\(name)" }
}

extension Grant {
    init?(name: Substring) {
        let parts = name.split(separator: ":", omittingEmptySubsequences: false).map(String.init)
        guard parts.count == 3, let kind = Kind(rawValue: parts[1]) else { return nil }
        self.init(user: parts[0], kind: kind, detail: parts[2])
    }
}
