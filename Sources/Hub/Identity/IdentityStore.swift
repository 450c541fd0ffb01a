import APIServer
import CorbelAPI
import Effects
import ResourceClient
import ResourceStore

/// Users, teams and credentials as the store has them now. Nothing is cached, so a change at one hub takes effect at
/// all hubs with the next request.
struct IdentityStore: Sendable {
    static let manager = "corbel"

    /// A privileged client that bypasses the hub's admission plugins.
    let client: any ResourceClient
    /// The hashes of passwords and of tokens, by the UID of their User, APIKey or Session.
    let hashes: PrivateRecords
    /// The records of ``SecondFactors``, by the UID of their User.
    let secondFactors: PrivateRecords
    let time: any TimeSource
    let random: any RandomSource

    init(store: any ResourceStore, client: any ResourceClient, time: any TimeSource, random: any RandomSource) {
        self.client = client
        hashes = PrivateRecords(store: store, prefix: "/.hashes/")
        secondFactors = PrivateRecords(store: store, prefix: "/.second-factors/")
        self.time = time
        self.random = random
    }

    /// Returns an object in a tenant's system namespace; `nil` if there is none or it is being deleted.
    ///
    /// - Parameter name: Any text, which need not be a valid name.
    func find<Kind: TypedResource>(_: Kind.Type, _ name: String, of tenant: TenantName) async throws -> Kind? {
        guard Self.isName(name), Self.isName(tenant.rawValue) else { return nil }
        let object = try await client.find(Kind.self, namespace: tenant.systemNamespace, name: name)
        return object?.isDeleting == false ? object : nil
    }

    func list<Kind: TypedResource>(_: Kind.Type, of tenant: TenantName) async throws -> [Kind] {
        try await client.list(Kind.self, namespace: tenant.systemNamespace).filter { !$0.isDeleting }
    }

    /// Deletes an object, unless it is gone already.
    func delete(_ object: some Resource) async throws {
        do {
            try await client.delete(object.key)
        } catch let error as StatusError where error.reason == .notFound {
            return
        }
    }

    /// Changes the status of a User, and starts again after a conflict.
    ///
    /// - Parameter change: Returns `false` to leave the User as it is.
    /// - Returns: Whether the change was stored.
    @discardableResult
    func changeStatus(of user: User, _ change: (inout User) -> Bool) async throws -> Bool {
        for _ in 0..<8 {
            guard var current = try await find(User.self, user.name, of: user.tenant), current.uid == user.uid,
                change(&current)
            else { return false }
            do {
                _ = try await client.updateStatus(current, by: Self.manager)
                return true
            } catch let error as StatusError where error.reason == .conflict {
                continue
            }
        }
        return false
    }

    /// Returns a local user as requests are authorized: with the full name, and with the groups of the user's teams.
    func identity(of user: User) async throws -> UserInfo {
        let teams = try await list(Team.self, of: user.tenant).filter { $0.members.contains(user.name) }
        return UserInfo(user.name, groups: teams.map(\.name), of: user.tenant, uid: user.uid)
    }

    private static func isName(_ text: String) -> Bool {
        (1...253).contains(text.utf8.count)
            && text.utf8.allSatisfy("abcdefghijklmnopqrstuvwxyz0123456789-.".utf8.contains)
    }
}

extension Resource {
    var tenant: TenantName { TenantName(ofProject: namespace) }
}

extension UserInfo {
    /// Creates an authenticated user of a tenant from names without the tenant's prefix.
    init(_ name: String, groups: [String], of tenant: TenantName, uid: String = "") {
        self.init(
            name: tenant.userName(name), groups: groups.map(tenant.groupName) + [Self.authenticatedGroup], uid: uid)
    }
}
