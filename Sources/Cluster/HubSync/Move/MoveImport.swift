import ClusterControllers
import ControlLoop
import CorbelAPI
import Revisions

/// The writes that give the target of a move the cluster's objects. An object may take several rounds.
struct MoveImport {
    let objects: MovedObjects
    let move: MoveState
    let fingerprintKey: [UInt8]
    let target: Snapshot

    /// Empty once the copy is complete.
    var mutations: [Mutation] {
        var decision = Decision()
        for object in objects.shared {
            var copy = LinkMirror.copy(object)
            copy.json["immutable"] = object.json["immutable"]
            if target[object.key] == nil { decision.create(copy) }
            keepFieldManagers(of: object, &decision)
        }
        guard let cluster = importCluster(&decision) else { return decision.mutations }
        for host in objects.hosts { importHost(host, &decision) }
        for var object in dependents {
            object.setController(cluster)
            importDependent(object, &decision)
        }
        for snapshot in objects.snapshots where target[snapshot.key] == nil {
            var copy = LinkMirror.copy(snapshot)
            copy.finalizers = [EtcdSnapshot.finalizer]
            decision.create(copy)
        }
        for update in objects.updates { copyStatus(of: update, &decision) }
        for snapshot in objects.snapshots { copyStatus(of: snapshot, &decision) }
        return decision.mutations
    }

    /// Returns the target's EdgeCluster once it has its status.
    private func importCluster(_ decision: inout Decision) -> EdgeCluster? {
        guard let present = target[objects.cluster.key].map({ EdgeCluster($0) }) else {
            var copy = LinkMirror.copy(objects.cluster).withoutRestoreAnnotations
            copy.move = move.at(.arriving)
            copy.finalizers = [Finalizer.edgeCluster]
            decision.create(copy)
            return nil
        }
        if present.isAtSite {
            keepFieldManagers(of: objects.cluster, &decision)
            return present
        }
        var imported = present
        imported.copyFields(synced: .hubToSite, from: objects.cluster)
        imported.copyFields(synced: .siteToHub, from: objects.cluster)
        imported.usedApprovals = objects.cluster.usedApprovals
        imported.assignedHub = move.hub
        imported.epoch = move.hub.epoch
        // Both count the generations of the source.
        imported.observedGeneration = present.generation
        imported.membersGeneration = 0
        imported.health = nil
        decision.updateStatus(imported, from: present)
        return nil
    }

    /// Pairs a host by the digest of its key. Users' requests to it, and `spec.os`, stay behind.
    private func importHost(_ host: EdgeHost, _ decision: inout Decision) {
        var copy = LinkMirror.copy(host)
        copy.annotations = host.annotations.filter { !$0.key.hasPrefix("corbel.dev/") }
        copy.signingRequestDigest = host.publicKeyDigest
        copy.system = nil
        guard let present = target[host.key] else { return decision.create(copy) }
        var wanted = EdgeHost(present)
        wanted.spec = copy.spec
        // A host that is offline stays in `status.hostKeys`, and so can get a certificate from its site.
        wanted.publicKeyDigest = host.publicKeyDigest
        wanted.address = wanted.address ?? host.address
        wanted.siteStatus = host.siteStatus
        wanted.move = nil
        decision.update(wanted, from: present)
        decision.updateStatus(wanted, from: present)
        keepFieldManagers(of: host, &decision)
    }

    /// The objects that the cluster owns. Revisions come last, since the target starts its check when it has them.
    private var dependents: [Unstructured] {
        var origin = objects.origin
        origin.record(
            fingerprintKey: fingerprintKey, [Unstructured(objects.cluster)] + objects.profiles.map { Unstructured($0) })
        var all = ([origin.secret] + objects.layerSecrets).map { Unstructured($0) }
        for var update in objects.updates {
            // Until it has its status, nothing must take it for an open update.
            update.annotations[Annotation.restored] = "move"
            all.append(Unstructured(update))
        }
        for var revision in objects.revisions {
            // The target signs it. Its name and its digest do not depend on that.
            revision.signature = nil
            revision.objectSignature = nil
            all.append(Unstructured(revision))
        }
        return all.map { LinkMirror.copy($0) }
    }

    private func importDependent(_ object: Unstructured, _ decision: inout Decision) {
        guard let present = target[object.key] else { return decision.create(object) }
        // The garbage collector may not have come to what an earlier copy of the cluster has owned.
        var wanted = present
        wanted.ownerReferences = object.ownerReferences
        wanted.json["data"] = object.json["data"]
        decision.update(wanted, from: present)
    }

    private func copyStatus(of object: some Resource, _ decision: inout Decision) {
        guard let present = target[object.key], present.status["phase"] != object.status["phase"] else { return }
        decision.updateStatus(object, from: present)
    }

    /// Returns the fields of a copy to those who managed them at the source. Otherwise their next apply would conflict.
    private func keepFieldManagers(of object: some Resource, _ decision: inout Decision) {
        func entries(_ json: JSONValue, ofMove: Bool) -> [JSONValue] {
            (json["metadata", "managedFields"]?.arrayValue ?? []).filter {
                $0["subresource"]?.stringValue == nil
                    && ($0["manager"]?.stringValue == ClusterMove.fieldManager) == ofMove
            }
        }
        let kept = entries(object.json, ofMove: false)
        guard let present = target[object.key], !kept.isEmpty, !entries(present.json, ofMove: true).isEmpty else {
            return
        }
        var wanted = present
        wanted.json["metadata", "managedFields"] = .array(kept)
        decision.update(wanted, from: present)
    }
}
