import ControlLoop
import CorbelAPI
import ClusterControllers

/// Invariant 7: once a user is told that something is written, it stays as written until a user writes it again. Where the
/// link has nothing more to carry, the site has it too. An approved update completes, or says why it did not.
struct AcknowledgementInvariant: Invariant {
    let name = "nothing acknowledged is lost"

    /// An object as a user last wrote it: only the fields that belong to users.
    private struct Written {
        var plane: PlaneID
        var uid: String
        var fields: JSONValue
        var generation: Int
        /// The cluster's name, for an EdgeCluster or an update.
        var cluster: String?
    }

    /// In the order in which they were first written.
    private var keys: [ObjectKey] = []
    private var written: [ObjectKey: Written] = [:]
    /// The hub's objects whose copies at their sites have not been checked since they were written.
    private var unseen: Set<ObjectKey> = []
    /// The clusters of a restored hub whose sites have reported to it.
    private var reported: Set<ObjectKey> = []

    mutating func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        switch observation {
        case .acknowledged(let object, let plane):
            if object.isDeleting { forget(object.name, world) } else if !isEnding(object, world) { note(object, plane) }
            return []
        case .write(.delete(let key, _, _), let plane, _):
            // An update that is over may be deleted.
            if key.kind == ClusterUpdate.groupKind, written[key]?.plane == plane,
                world[plane].snapshot[key].map({ ClusterUpdate($0).isOver }) == true
            {
                written[key] = nil
            }
            return []
        case .wrote(let stored, let intent, let plane, let author):
            if let stored, isLostWithSite(stored) { forget(stored.name, world) }
            return judge(stored, intent, plane, author)
        case .restored:
            forgetLost(world)
            return []
        case .passes(let site): return unseen.isEmpty ? [] : compare(site, world)
        default: return []
        }
    }

    private mutating func note(_ object: Unstructured, _ plane: PlaneID) {
        if object.groupKind == Node.groupKind, !Node(object).isUnschedulable {
            // Uncordoning a node asks for nothing that others may not change.
            written[object.key] = nil
            return
        }
        if written[object.key] == nil, !keys.contains(object.key) { keys.append(object.key) }
        written[object.key] = Written(
            plane: plane, uid: object.uid, fields: Self.fields(of: object), generation: object.generation,
            cluster: Self.cluster(of: object))
        if plane == .hub { unseen.insert(object.key) }
    }

    private static func cluster(of object: Unstructured) -> String? {
        object.groupKind == EdgeCluster.groupKind ? object.name : object.spec["clusterName"]?.stringValue
    }

    private func isEnding(_ object: Unstructured, _ world: SimulatedWorld) -> Bool {
        let cluster = Self.cluster(of: object)
        return world.sites.firstIndex { $0.cluster == cluster }.map { world.isEnding($0) } ?? false
    }

    /// Forgets what was written of a cluster and at its site, since that ends with the cluster.
    private mutating func forget(_ cluster: String, _ world: SimulatedWorld) {
        let site = world.sites.firstIndex { $0.cluster == cluster }.map(PlaneID.site)
        let over = keys.filter { written[$0]?.cluster == cluster || written[$0]?.plane == site }
        for key in over { written[key] = nil }
        unseen.subtract(over)
        keys.removeAll { over.contains($0) }
    }

    /// Forgets what neither the backup nor a site has, since that is lost. Everything else still counts: what a user
    /// wrote before the backup, even if no site knows it, and what has reached a site since.
    private mutating func forgetLost(_ world: SimulatedWorld) {
        reported = []
        let planes = [world.hub] + world.sites.map(\.plane)
        let lost = keys.filter { key in
            guard let held = written[key], held.plane == .hub else { return false }
            return !planes.contains { plane in
                guard let found = plane.snapshot[key] else { return false }
                return Self.fields(of: found) == held.fields && Self.isCurrent(found, held)
            }
        }
        for key in lost { written[key] = nil }
        unseen.subtract(lost)
        keys.removeAll { lost.contains($0) }
        for key in keys where key.kind == EdgeCluster.groupKind {
            // It may have been deleted and created again since the backup.
            guard let restored = world.hub.snapshot[key] else { continue }
            written[key]?.uid = restored.uid
            unseen.insert(key)
        }
    }

    /// Whether an object is what a user has written, and not a backup or a copy of what was written alike before.
    private static func isCurrent(_ found: Unstructured, _ held: Written) -> Bool {
        if found.uid == held.uid { return found.generation >= held.generation }
        guard let told = found.annotation(Annotation.told)?.split(separator: "/").first else { return true }
        return Int(told).map { $0 >= held.generation } ?? true
    }

    /// Returns the fields that belong to users: the whole spec of a workload or a budget of their own.
    private static func fields(of object: Unstructured) -> JSONValue {
        let spec = object.json["spec"]
        switch object.groupKind {
        case EdgeCluster.groupKind:
            return ["variables": spec?["variables"] ?? [:], "pools": spec?["pools"] ?? []]
        case ClusterUpdate.groupKind:
            var fields: JSONValue = [:]
            for name in ["approval", "paused", "aborted"] { fields[name] = spec?[name] }
            fields["retry"] = object.annotation(Annotation.retry).map { .string($0) }
            return fields
        case Node.groupKind: return ["unschedulable": .bool(Node(object).isUnschedulable)]
        default: return spec ?? [:]
        }
    }

    private mutating func judge(
        _ stored: Unstructured?, _ intent: Mutation, _ plane: PlaneID, _ author: String
    ) -> [String] {
        guard !written.isEmpty, let key = stored?.key ?? intent.target, let held = written[key], held.plane == plane
        else { return [] }
        guard let stored else {
            // A cordon goes with its node when the host is removed.
            if key.kind == Node.groupKind { written[key] = nil }
            return key.kind == Node.groupKind ? [] : ["\(author) deletes \(key), which a user has written"]
        }
        guard stored.uid == held.uid else {
            // Another object with that name: the cluster has ended with everything at its site, and was created again.
            written[key] = nil
            return []
        }
        if case .updateStatus = intent { return [] }
        let fields = Self.fields(of: stored)
        guard fields != held.fields else { return [] }
        return ["\(author) writes \(fields.encodedText) over \(held.fields.encodedText) in \(key)"]
    }

    /// Whether users have given a site up that a restored hub has not heard from. Nobody else has what was written
    /// after the backup.
    private mutating func isLostWithSite(_ stored: Unstructured) -> Bool {
        guard stored.groupKind == EdgeCluster.groupKind, stored.isRestored else { return false }
        if stored.json["status", "pivot", "site"] != nil { reported.insert(stored.key) }
        return stored.annotation(Annotation.reclaim) != nil && !reported.contains(stored.key)
    }

    /// Checks that what the link claims to have carried is there.
    private mutating func compare(_ site: Int, _ world: SimulatedWorld) -> [String] {
        let here = world.sites[site]
        guard world.clusterAtHub(site).isAtSite, !world.clusterAtHub(site).isRestored,
            here.linkIsIdleAt == SimulatedSite.LinkPosition(hub: world.hub, site: here.plane)
        else { return [] }
        return keys.flatMap { key -> [String] in
            guard unseen.contains(key), let held = written[key], belongs(key, to: here.cluster, world),
                isNamed(key, site, world)
            else { return [] }
            unseen.remove(key)
            let update = world.hub.snapshot[key].map(ClusterUpdate.init(_:))
            guard let copy = here.plane.snapshot[key] else {
                // A site that was created again gets no updates that ended at the last one.
                if update?.isOver == true { return [] }
                return ["\(key) is missing at \(here.cluster), and the link has nothing to carry"]
            }
            let fields = Self.fields(of: copy)
            // An update that both planes have ended no longer needs what users wrote to it last.
            guard fields != held.fields, !(update?.isOver == true && ClusterUpdate(copy).isOver) else { return [] }
            return ["\(key) has \(fields.encodedText) at \(here.cluster) instead of \(held.fields.encodedText)"]
        }
    }

    private func belongs(_ key: ObjectKey, to cluster: String, _ world: SimulatedWorld) -> Bool {
        if key.kind == EdgeCluster.groupKind { return key.name == cluster }
        return world.hub.snapshot[key].map { ClusterUpdate($0).clusterName == cluster } ?? false
    }

    /// Whether the link can know of an update: a new one has yet to be named by its cluster, and one from a backup has
    /// yet to be released with it.
    private func isNamed(_ key: ObjectKey, _ site: Int, _ world: SimulatedWorld) -> Bool {
        guard key.kind == ClusterUpdate.groupKind, let update = world.hub.snapshot[key].map(ClusterUpdate.init(_:)),
            !update.isOver
        else { return true }
        return !update.isRestored && world.clusterAtHub(site).openUpdates.contains(update.name)
    }

    /// Checks that what was approved has been carried out, or says why it was not.
    func atRest(in world: SimulatedWorld) -> [String] {
        keys.compactMap { key in
            guard key.kind == ClusterUpdate.groupKind, let fields = written[key]?.fields,
                fields["approval", "approved"]?.boolValue == true
            else { return nil }
            guard let object = world.hub.snapshot[key] else { return "\(key) was approved, but is gone" }
            let update = ClusterUpdate(object)
            switch update.phase {
            case .completed: return nil
            case .aborted where fields["aborted"]?.boolValue == true: return nil
            case .superseded where !(update.condition("Approved")?.message ?? "").isEmpty: return nil
            default: return "\(update.name) was approved, but is \(update.phase.rawValue) without a reason"
            }
        }
    }
}

/// Invariant 7, through the pivot: at the commit, the site has everything that the hub has acknowledged of the objects
/// that move.
struct PivotLossInvariant: Invariant {
    let name = "nothing is lost in the pivot"
    private static let scaledKinds = [EdgeControlPlane.groupKind, MachineDeployment.groupKind]
    /// The UIDs of the clusters whose pivot has been committed. One that is created again moves again.
    private var moved: Set<String> = []

    mutating func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        guard case .wrote(let stored?, .updateStatus, .hub, _) = observation,
            stored.groupKind == EdgeCluster.groupKind, EdgeCluster(stored).isAtSite,
            // A restored hub takes over a pivot that the lost one has committed, or gives a site up.
            moved.insert(stored.uid).inserted, !stored.isRestored,
            let site = world.sites.firstIndex(where: { $0.cluster == stored.name })
        else { return [] }
        let held = world.sites[site].plane.snapshot
        let objects = PivotBundle.movedKinds.flatMap { world.hub.snapshot.list($0) }.filter {
            $0.label(WellKnown.clusterName) == stored.name
                || $0.groupKind == Cluster.groupKind && $0.name == stored.name
        }
        return objects.compactMap { object in
            guard var copy = held[object.key] else { return "\(object.key) is missing at \(stored.name)" }
            // A user at the site may have scaled a pool since the import began. That counts from now on.
            if Self.scaledKinds.contains(object.groupKind) {
                copy.json["spec", "replicas"] = object.json["spec", "replicas"]
            }
            let lost = ["spec", "status", "data"].first { copy.json[$0] != object.json[$0] }
            return lost.map { "\($0) of \(object.key) at \(stored.name) differs from the hub's" }
        }
    }
}
