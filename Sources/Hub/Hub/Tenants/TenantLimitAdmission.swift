import APIServer
import CorbelAPI
import Effects
import ResourceClient
import Synchronization

/// Rejects a new object if its tenant has reached a limit or is being deleted.
///
/// An admitted object is not stored at once. Until it is, it has a reservation, so that requests at the same moment
/// cannot exceed a limit together. Hubs that share a store do not know each other's reservations.
final class TenantLimitAdmission: AdmissionPlugin {
    private struct Reservation {
        let tenant: TenantName
        /// The uptime at which the write counts as failed.
        let expiry: Duration
    }

    private static let reservationTime = Duration.seconds(5)

    let kinds: Set<GroupKind>? = nil
    private let usage: TenantUsage
    private let time: any TimeSource
    private let decisions = AsyncSemaphore(width: 1)
    private let reservations = Mutex<[ObjectKey: Reservation]>([:])

    init(usage: TenantUsage, time: any TimeSource) {
        self.usage = usage
        self.time = time
    }

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        let object = request.object
        let namespace = request.definition.isNamespaced ? object.namespace : object.name
        guard request.old == nil else { return object }
        // The hub's own objects, snapshots and restores keep clusters working, and other limits bound their number.
        let isExempt =
            request.isFromHub || [ClusterRestore.groupKind, EtcdSnapshot.groupKind].contains(object.groupKind)
        let limits = Tenant.Limit.allCases.filter {
            $0.counts(request.definition) && ($0 != .objects || !isExempt)
        }
        guard !limits.isEmpty, limits != [.projects] || TenantName.isProject(namespace),
            let tenant = try await usage.client.find(Tenant.self, name: TenantName(ofProject: namespace).rawValue)
        else { return object }
        if tenant.isDeleting { throw Self.refusal(request, "the tenant \(tenant.name) is being deleted") }
        for limit in limits {
            // The server has a better error for a name that is in use.
            guard let maximum = tenant[limit: limit], try await !usage.client.exists(object.key),
                try await !reserve(request, limit, of: tenant.tenantName, within: maximum)
            else { continue }
            reservations.withLock { $0[object.key] = nil }
            throw Self.refusal(
                request,
                "the tenant \(tenant.name) has reached its limit of \(limit.rawValue) (\(maximum)); delete one, or ask "
                    + "a system administrator to raise the limit")
        }
        return object
    }

    func admitDeletion(of object: Unstructured, by user: UserInfo) async throws {
        reservations.withLock { $0[object.key] = nil }
    }

    /// Returns whether there is room for the object of a request, and reserves it.
    private func reserve(
        _ request: AdmissionRequest, _ limit: Tenant.Limit, of tenant: TenantName, within maximum: Int
    ) async throws -> Bool {
        await decisions.enter()
        defer { decisions.leave() }
        let key = request.object.key
        // In this order, an object that is stored meanwhile is counted twice rather than not at all.
        let pending = try await pendingCount(like: key, limit, of: tenant)
        guard try await pending + usage.count(limit, of: tenant) < maximum else { return false }
        let reservation = Reservation(tenant: tenant, expiry: time.uptime + Self.reservationTime)
        if !request.isDryRun { reservations.withLock { $0[key] = reservation } }
        return true
    }

    /// Returns how many other objects of the same limit and tenant were admitted, but are not stored yet.
    private func pendingCount(like key: ObjectKey, _ limit: Tenant.Limit, of tenant: TenantName) async throws -> Int {
        let now = time.uptime
        let others = reservations.withLock { all -> [ObjectKey] in
            all = all.filter { now < $0.value.expiry }
            return all.filter {
                $0.value.tenant == tenant && (limit == .objects || $0.key.kind == key.kind) && $0.key != key
            }.map(\.key)
        }
        var count = 0
        for other in others {
            if try await usage.client.exists(other) { reservations.withLock { $0[other] = nil } } else { count += 1 }
        }
        return count
    }

    private static func refusal(_ request: AdmissionRequest, _ reason: String) -> StatusError {
        .forbidden(request.definition.groupResource, request.object.name, reason)
    }
}
