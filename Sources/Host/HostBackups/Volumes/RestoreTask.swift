import CorbelAPI
import Effects
import Logging
import ResourceClient
import VolumeBackups

/// One attempt at a VolumeRestore. Every step can be repeated.
struct RestoreTask {
    /// Why a restore cannot start.
    private struct Refusal: Error {
        let message: String
    }

    private var task: VolumeTask
    private let restore: VolumeRestore

    private var site: VolumeSite { task.site }

    init(_ task: VolumeTask, _ restore: VolumeRestore) {
        let site = task.site
        self.task = task.checking {
            guard try await site.client.find(restore.key)?.uid != restore.uid else { return }
            throw VolumeTask.Interruption(description: "the restore was deleted")
        }
        self.task.report = { step in try await site.changeStatus(of: restore) { $0.message = step } }
        self.restore = restore
    }

    func run() async throws {
        var outcome: (phase: VolumeRestore.Phase?, message: String) = (.completed, "")
        do {
            try await attempt()
            task.logger.notice("restored volumes", metadata: ["restore": "\(restore.name)"])
        } catch let refusal as Refusal {
            // Once a volume has been written to, its pods must not start.
            outcome = (restore.phase == .pending ? .failed : nil, refusal.message)
        } catch let interruption as VolumeTask.Interruption {
            outcome = (nil, "starting again, because \(interruption)")
        } catch let error as StatusError {
            try Task.checkCancellation()
            outcome = (nil, "trying again after an error: \(error.message.prefix(500))")
        }
        if outcome.phase == .completed {
            // The application's pod may need the volume on another host.
            try await site.removeTemporaryObjects()
        }
        try await site.changeStatus(of: restore) {
            $0.phase = outcome.phase ?? $0.phase
            $0.message = outcome.message
            $0.attemptedAt = site.time.now
        }
        try await site.updateGate()
    }

    private func attempt() async throws {
        try await task.start()
        if restore.phase == .pending { try await validate() }
        var ids: [String] = []
        for volume in restore.volumes { ids.append(try await backupID(of: volume)) }
        try await site.changeStatus(of: restore) { $0.phase = .restoring }
        try await site.updateGate()
        try await stopPods()
        let (site, claims) = (site, restore.claims)
        let exclusive = task.checking {
            guard let pod = try await site.users(of: claims).first else { return }
            throw VolumeTask.Interruption(description: "the pod \(pod.name) uses a volume")
        }
        for (volume, id) in zip(restore.volumes, ids) { try await write(id, to: volume, exclusive) }
        if let key = machineKey, try await !site.client.exists(key), let machine = try await site.savedMachine(key) {
            try await site.create(machine)
        }
    }

    private var machineKey: ObjectKey? {
        restore.virtualMachine.map { ObjectKey(VolumeKind.virtualMachine, namespace: restore.claimNamespace, name: $0) }
    }

    private func key(of volume: VolumeRestore.Volume) -> ObjectKey {
        ObjectKey(VolumeKind.claim, namespace: restore.claimNamespace, name: volume.claimName)
    }

    private func backup(of volume: VolumeRestore.Volume) -> VolumeBackup? {
        task.schedule.backups.first { $0.claim == "\(restore.claimNamespace)/\(volume.source)" }
    }

    // MARK: Before anything changes

    private func validate() async throws {
        if let other = task.schedule.unfinished.first(where: {
            $0.phase == .restoring && $0.claims.contains(where: restore.claims.contains)
        }) {
            throw Refusal(message: "the VolumeRestore \(other.name) is writing to the same claim; delete it first")
        }
        guard try await site.client.exists(Namespace.key(name: restore.claimNamespace)) else {
            throw Refusal(message: "the namespace \(restore.claimNamespace) does not exist; create it first")
        }
        if let host = restore.host, try await !site.client.exists(Node.key(name: host)) {
            throw Refusal(message: "spec.host: \(host) is not a node of the cluster")
        }
        if let key = machineKey, try await site.savedMachine(key) == nil {
            throw Refusal(message: "spec.virtualMachine: no backup has had a disk of \(key.name)")
        }
        for volume in restore.volumes {
            let template = backup(of: volume)?.claimTemplate
            guard let claim = try await site.client.find(key(of: volume)) else {
                guard template == nil else { continue }
                throw Refusal(
                    message: "the claim \(volume.claimName) does not exist, and its size is unknown; create it")
            }
            guard volume.overwrite else {
                throw Refusal(
                    message: "the claim \(claim.name) exists; set `overwrite` to confirm the loss of its data")
            }
            if let host = restore.host, let bound = try await site.bound(claim.key), bound.host != host,
                !bound.needsNewVolume(for: restore, nodes: try await site.client.list(Node.self))
            {
                throw Refusal(message: "spec.host: the volume of \(claim.name) exists, and does not move to \(host)")
            }
            if let mode = template?["spec", "volumeMode"], mode != claim.spec["volumeMode"] {
                throw Refusal(message: "the claim \(claim.name) needs the volumeMode \(mode.encodedText) of the backup")
            }
        }
    }

    /// Asks the repository, since the VolumeBackup of a restored cluster is older than its newest backups.
    private func backupID(of volume: VolumeRestore.Volume) async throws -> String {
        let claim = "\(restore.claimNamespace)/\(volume.source)"
        let points = try await task.points(
            from: task.restic(for: claim).list, on: task.host, step: "looking for the backups of \(claim)")
        if let backup = backup(of: volume) { try await site.changeStatus(of: backup) { $0.points = points } }
        // A later claim with the same name may have been backed up while it was empty.
        let uid = restore.isOfCluster ? try await site.client.find(key(of: volume))?.uid : nil
        let candidates = points.filter { $0.claimUID == uid } + points
        guard let point = candidates.first(where: { $0.id == volume.backup ?? $0.id }) else {
            throw Refusal(message: "\(claim) has no backup" + (volume.backup.map { " with the ID \($0)" } ?? ""))
        }
        return point.id
    }

    // MARK: Writing

    private func stopPods() async throws {
        try await task.wait {
            let pods = try await site.users(of: restore.claims)
            for pod in pods where !pod.isDeleting { try await site.remove(pod.key) }
            return pods.first.map { "waiting for the pod \($0.namespace)/\($0.name) to stop" }
        }
    }

    private func write(_ id: String, to volume: VolumeRestore.Volume, _ task: VolumeTask) async throws {
        let key = key(of: volume)
        if try await !site.client.exists(key), let template = backup(of: volume)?.claimTemplate {
            try await site.create(Unstructured(claim: key.name, in: key.namespace, from: template))
        }
        let claim = try await site.client.get(key)
        if ["Bound", "Lost"].contains(claim.status["phase"]) {
            let former = try await site.bound(key)
            if restore.isOfCluster, former?.host != nil { try await awaitMembers() }
            let nodes = try await site.client.list(Node.self)
            if former?.needsNewVolume(for: restore, nodes: nodes) ?? true {
                let returned = nodes.first { $0.name == former?.host && $0.isReady }
                try await replaceVolume(of: claim, on: restore.host ?? returned?.name)
            }
        }
        let host = try await site.bound(key).map(\.host) ?? restore.host
        let held = try await task.hold(claim, on: host, avoiding: try await hostsOfSiblings(of: key))
        let mount = try held.claim.mount(in: held.holder)
        let script = task.restic(for: held.claim.name).restore(id, isBlock: mount.isBlock)
        let mover = task.objects.mover(script, on: mount.node, with: mount, writes: true)
        _ = try await task.relying(on: held.holder).move(mover, step: "downloading \(held.claim.name)")
    }

    /// A restored cluster starts with one host, which would otherwise get all local volumes.
    private func awaitMembers() async throws {
        try await task.wait {
            guard let cluster = try await site.cluster() else { return nil }
            let hosts = Set(cluster.scaled(cluster.acceptedPools).flatMap(\.activeHosts))
            let ready = try await site.client.list(Node.self).filter(\.isReady).map(\.name)
            let missing = hosts.subtracting(ready + cluster.revokedHosts).filter { !cluster.isFenced($0) }
            return missing.min().map { "waiting for \($0) to join, or to be declared lost" }
        }
    }

    /// The replicas of an application often refuse to share a host.
    private func hostsOfSiblings(of key: ObjectKey) async throws -> [String] {
        var hosts: Set<String> = []
        for claim in try await site.list(VolumeKind.claim, in: key.namespace) where claim.key != key {
            guard let bound = try await site.bound(claim.key), let host = bound.host else { continue }
            // In a restored cluster, the others may still name the hosts that they were on.
            let isAwaited = task.schedule.unfinished.contains { $0.isOfCluster && $0.claims.contains(bound.name) }
            if !isAwaited { hosts.insert(host) }
        }
        return hosts.sorted()
    }

    /// Has an empty volume provisioned, and gives it the name of the one that is gone.
    private func replaceVolume(of claim: Unstructured, on host: String?) async throws {
        let empty = try await site.create(TaskObjects.claim(like: claim))
        let held = try await task.hold(empty, on: host, avoiding: try await hostsOfSiblings(of: claim.key))
        let replacement = held.claim.volume(reboundTo: claim, by: restore)
        try await site.remove(held.holder.key)
        try await task.wait {
            let attachments = try await site.list(VolumeKind.attachment)
            let isAttached = attachments.contains {
                $0.spec["source", "persistentVolumeName"] == .string(held.claim.volume.name)
            }
            return try await site.client.exists(held.holder.key) || isAttached ? "unmounting the new volume" : nil
        }
        try await forget(held.claim.volume.key)
        try await site.remove(empty.key)
        if let other = try await site.client.find(replacement.key), other.spec["claimRef", "uid"] != .string(claim.uid)
        {
            throw StatusError(.conflict, "the PersistentVolume \(other.name) belongs to another claim")
        }
        try await forget(replacement.key)
        try await site.create(replacement)
    }

    /// Removes a PersistentVolume, and leaves its storage as it is.
    private func forget(_ volume: ObjectKey) async throws {
        try await task.wait {
            guard let present = try await site.client.find(volume) else { return nil }
            if !present.isDeleting {
                try await site.patch(volume, ["spec": ["persistentVolumeReclaimPolicy": "Retain"]])
                try await site.remove(volume)
            } else {
                try await site.patch(volume, ["metadata": ["finalizers": .null]])
            }
            return "replacing the PersistentVolume \(volume.name)"
        }
    }
}
