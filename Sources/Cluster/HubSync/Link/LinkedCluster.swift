import ClusterControllers
import ControlLoop
import CorbelAPI

/// The writes for one cluster that has an `original` at the hub and a `copy` at the site.
struct LinkedCluster {
    let original: EdgeCluster
    let copy: EdgeCluster
    let hub: Snapshot
    let site: Snapshot

    /// The wait of a site that has followed a restored hub with a higher epoch than this hub has, or `nil`.
    var outdatedHubWait: Wait? {
        guard original.epoch < copy.epoch else { return nil }
        return Wait(
            .hubOutdated,
            "the site has followed a later hub (epoch \(copy.epoch)) and ignores this one (epoch \(original.epoch))",
            on: copy.key,
            unblockedBy:
                "the hosts reach the later hub again; or, if it is gone, this one catches up with the site after "
                + "`kubectl annotate edgecluster \(copy.name) --namespace \(copy.namespace) "
                + "\(Annotation.restored)=now`")
    }

    /// Adds the writes that bring the site up to date.
    func push(_ down: inout Decision) {
        for name in original.copiedSecretNames.sorted() { pushSecret(name, &down) }
        for revision in newRevisions { down.create(LinkMirror.copy(revision)) }
        push(LinkMirror.down(original, into: copy), &down)
    }

    /// Adds the next write that makes the site's copy of the cluster equal to `wanted`. If there is none, adds the
    /// writes for its updates.
    private func push(_ wanted: EdgeCluster, _ down: inout Decision) {
        down.update(wanted, from: copy)
        down.updateStatus(wanted, from: copy)
        if !down.hasWritten(copy) { pushUpdates(&down) }
    }

    /// The writes to try if the site rejects its copy, keyed by the rejected write. The first fallback keeps the site's
    /// spec, and the second keeps the whole copy and pushes only the updates.
    var fallbacks: [Mutation: [Mutation]] {
        var fallbacks: [Mutation: [Mutation]] = [:]
        var rejected: Mutation?
        // The site may reject these revisions too, so updates that name them are left to the next exchange.
        let revisions = Set(newRevisions.map(\.name))
        let whole = LinkMirror.down(original, into: copy)
        for wanted in [whole, LinkMirror.keepingSpec(of: copy, in: whole), copy] {
            var next = Decision()
            push(wanted, &next)
            if let rejected {
                fallbacks[rejected] = next.outcome.mutations.filter { !$0.createsUpdate(naming: revisions) }
            }
            guard next.hasWritten(copy) else { break }
            rejected = next.outcome.mutations.first
        }
        return fallbacks
    }

    /// The cluster's revisions that the site lacks.
    private var newRevisions: [ClusterRevision] {
        hub.list(ClusterRevision.self, namespace: original.namespace).filter { revision in
            revision.clusterName == original.name && site[revision.key] == nil
        }
    }

    private func pushSecret(_ name: String, _ down: inout Decision) {
        guard let secret = hub.get(Secret.self, namespace: original.namespace, name: name) else { return }
        guard let present = site.get(Secret.self, namespace: original.namespace, name: name) else {
            return down.create(LinkMirror.copy(secret))
        }
        var wanted = LinkMirror.down(secret, into: present)
        // A hub that was restored from a backup lacks later entries, or has generated other passwords for them.
        if original.layerSecretNames.contains(name), !present.encodedData.isEmpty {
            wanted.encodedData = present.encodedData.merging(secret.encodedData) { own, _ in own }
        }
        down.update(wanted, from: present)
    }

    private func pushUpdates(_ down: inout Decision) {
        for update in updates where !update.isRestored {
            guard let present = site.get(ClusterUpdate.self, namespace: update.namespace, name: update.name) else {
                // A site that has not seen a finished update would start it again.
                if !update.isFinal { down.create(LinkMirror.copy(LinkMirror.withSourceGeneration(update))) }
                continue
            }
            let merged = LinkMirror.down(update, into: present)
            // The status goes first: it may supersede the update, which a late approval must not start.
            down.updateStatus(merged, from: present)
            down.update(merged, from: present)
        }
        deleteOrphanedUpdates(&down)
    }

    /// Deletes updates that await an approval which can no longer come, because the hub deleted them while the
    /// link was down.
    private func deleteOrphanedUpdates(_ down: inout Decision) {
        for update in site.list(ClusterUpdate.self, namespace: original.namespace)
        where update.clusterName == original.name && update.awaitsApproval && hub[update.key] == nil {
            down.delete(update)
        }
    }

    /// Adds the writes that bring the hub up to date.
    func report(_ up: inout Decision) {
        if let reported = LinkMirror.up(copy, into: original) { up.updateStatus(reported, from: original) }
        reportUpdates(&up)
    }

    /// Adds the writes that give a restored hub the `RestoreReport`. A restored hub pushes nothing.
    func reportToRestoredHub(_ up: inout Decision) {
        reportUpdates(&up)
        var updated = original
        updated.restoreReport = RestoreReport(of: copy, to: original, hub: hub, site: site)
        up.updateStatus(updated, from: original)
    }

    private func reportUpdates(_ up: inout Decision) {
        for update in updates {
            guard let present = site.get(ClusterUpdate.self, namespace: update.namespace, name: update.name) else {
                continue
            }
            up.updateStatus(LinkMirror.up(present, into: update), from: update)
        }
    }

    private var updates: [ClusterUpdate] {
        hub.list(ClusterUpdate.self, namespace: original.namespace).filter { $0.clusterName == original.name }
    }
}
