public import APIServer
public import CorbelAPI

/// The identity of a host, according to its certificate: the common name `corbel:host:<namespace>:<name>` and the
/// organization `corbel:hosts`. A second organization, `corbel:host-uid:<uid>`, identifies the exact EdgeHost: the
/// certificate of a deleted one is not valid for another of the same name.
public struct HostIdentity: Sendable, Hashable, Comparable {
    public static let group = "corbel:hosts"
    private static let uidPrefix = "corbel:host-uid:"

    public var namespace: String
    /// The name of the EdgeHost.
    public var name: String

    public init(namespace: String, name: String) {
        self.namespace = namespace
        self.name = name
    }

    /// Creates the identity of the host that a user authenticates as; returns `nil` if the user is not a host.
    public init?(_ user: UserInfo) {
        guard user.groups.contains(Self.group), let host = EdgeHost.key(userName: user.name) else { return nil }
        self.init(namespace: host.namespace, name: host.name)
    }

    /// Returns the user with only the groups that a host may have; `nil` if the user is not a host.
    public static func confining(_ user: UserInfo) -> UserInfo? {
        guard HostIdentity(user) != nil else { return nil }
        let kept = user.groups.filter { $0 == group || $0.hasPrefix(uidPrefix) || $0 == UserInfo.authenticatedGroup }
        return UserInfo(name: user.name, groups: kept)
    }

    public static func < (left: HostIdentity, right: HostIdentity) -> Bool {
        (left.namespace, left.name) < (right.namespace, right.name)
    }

    /// The key of the EdgeHost.
    var key: ObjectKey { EdgeHost.key(namespace: namespace, name: name) }

    public var commonName: String { EdgeHost.userName(namespace: namespace, name: name) }

    /// Returns the organizations in the certificate of the EdgeHost with this UID.
    static func groups(ofUID uid: String) -> [String] { [group, uidPrefix + uid] }

    /// Returns whether a user's certificate was issued to the EdgeHost with this UID.
    static func isUser(_ user: UserInfo, hostWithUID uid: String) -> Bool { user.groups.contains(uidPrefix + uid) }

    /// Returns the user that the EdgeHost with this UID authenticates as.
    public func user(uid: String) -> UserInfo {
        UserInfo(name: commonName, groups: Self.groups(ofUID: uid) + [UserInfo.authenticatedGroup])
    }
}

extension EdgeHost {
    /// The annotation that takes the place of the UID in the certificates of a host that was installed again.
    public static let installationAnnotation = "corbel.dev/installation"

    /// What ties a certificate to this EdgeHost, and to what is installed on its machine now.
    public var installationUID: String { annotation(Self.installationAnnotation) ?? uid }
}
