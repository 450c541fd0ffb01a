import CorbelAPI
import Effects
import Logging
import ResourceClient
import SiteServices
import VolumeBackups

/// Backs up a volume together with the others of its pod, so that one run of the pod's hooks covers all of them.
struct BackupTask {
    /// A copy in the repository that is not a backup yet.
    private struct Copy: Sendable {
        var id: String
        var node: String
        var consistency: VolumeBackup.Consistency
    }

    private var task: VolumeTask
    private let first: VolumeBackup

    private var site: VolumeSite { task.site }

    init(_ task: VolumeTask, first: VolumeBackup) {
        let (site, known) = (task.site, Set(task.schedule.unfinished.map(\.uid)))
        self.task = task.checking {
            guard Set(try await site.restores().filter { !$0.isFinal }.map(\.uid)) != known else { return }
            throw VolumeTask.Interruption(description: "a restore comes first")
        }
        self.task.report = { step in try await site.changeStatus(of: first) { $0.progress = step } }
        self.first = first
    }

    func run() async throws {
        let started = site.time.now
        let pod = try await site.users(of: [first.claim]).first { $0.phase == "Running" && !$0.isDeleting }
        let group = task.schedule.group(of: first, usedBy: pod)
        var failure: String?
        do {
            try await backUp(group, usedBy: pod)
            task.logger.notice("backed up a volume", metadata: ["claim": "\(first.claim)"])
        } catch let interruption as VolumeTask.Interruption {
            return try await site.changeStatus(of: first) {
                $0.interruptedAt = site.time.now
                $0.progress = "postponed, because \(interruption)"
            }
        } catch let error as StatusError {
            try Task.checkCancellation()
            task.logger.warning("cannot back up a volume", metadata: ["claim": "\(first.claim)", "error": "\(error)"])
            failure = String(error.message.prefix(500))
        }
        for backup in group {
            try await site.changeStatus(of: backup) {
                $0.attemptedAt = failure == nil ? started : site.time.now
                $0.handledRequest = backup.request
                $0.failure = failure
                $0.interruptedAt = nil
                $0.progress = nil
            }
        }
    }

    /// - Parameter pod: The running pod that has all of the volumes; `nil` for one volume that none has.
    private func backUp(_ backups: [VolumeBackup], usedBy pod: Pod?) async throws {
        try await task.start()
        var claims: [BoundClaim] = []
        for backup in backups {
            let key = ObjectKey(VolumeKind.claim, namespace: backup.claimNamespace, name: backup.claimName)
            guard let claim = try await site.bound(key) else {
                throw StatusError(.notFound, "the claim \(backup.claim) has lost its PersistentVolume")
            }
            claims.append(claim)
        }
        let classes = task.policy.usesSnapshots ? try await site.list(VolumeKind.snapshotClass) : []
        var copies = try await copySnapshots(
            of: claims.filter { $0.snapshotClass(among: classes) != nil }, classes, pod)
        let others = claims.filter { copies[$0.name] == nil }
        if let pod {
            copies.merge(try await copy(others, whileUsedBy: pod)) { $1 }
        } else if let claim = others.first {
            copies[claim.name] = try await copy(unused: claim)
        }
        for (backup, claim) in zip(backups, claims) {
            if let copy = copies[claim.name] { try await commit(copy, of: claim, to: backup) }
        }
        // Only now, or a task that keeps failing would displace an old backup with each attempt.
        for (backup, claim) in zip(backups, claims) {
            let script = task.restic(for: claim.name).expire(uid: claim.claim.uid, keep: task.policy.keep)
            let node = copies[claim.name]?.node ?? task.host
            let points = try await task.points(from: script, on: node, step: "removing old backups of \(claim.name)")
            try await site.changeStatus(of: backup) { $0.points = points }
        }
    }

    // MARK: Copies

    private func copySnapshots(
        of claims: [BoundClaim], _ classes: [Unstructured], _ pod: Pod?
    ) async throws -> [String: Copy] {
        guard !claims.isEmpty else { return [:] }
        let take: @Sendable () async throws -> [Unstructured] = {
            var snapshots: [Unstructured] = []
            for claim in claims {
                let name = claim.snapshotClass(among: classes) ?? ""
                snapshots.append(try await site.create(TaskObjects.snapshot(of: claim.claim, className: name)))
            }
            for snapshot in snapshots { try await wait(for: snapshot) { $0["creationTime"] != nil } }
            return snapshots
        }
        let quiesced = try await quiescing(pod, take)
        var copies: [String: Copy] = [:]
        for (claim, snapshot) in zip(claims, quiesced == nil ? try await take() : quiesced ?? []) {
            try await wait(for: snapshot) { $0["readyToUse"] == true }
            let clone = try await site.create(TaskObjects.claim(like: claim.claim, from: snapshot))
            let held = try await task.hold(clone, on: claim.host)
            copies[claim.name] = try await copy(
                claim, from: held.claim.mount(in: held.holder), as: quiesced == nil ? .crashConsistent : .quiesced,
                task.relying(on: held.holder))
        }
        return copies
    }

    private func wait(for snapshot: Unstructured, until isDone: (JSONValue) -> Bool) async throws {
        try await task.wait {
            let status = try await site.client.get(snapshot.key).status
            guard !isDone(status) else { return nil }
            let error = status["error", "message"]?.stringValue.map { ": \($0)" } ?? ""
            return "waiting for the VolumeSnapshot \(snapshot.namespace)/\(snapshot.name)\(error)"
        }
    }

    /// Copies twice if the pod has a hook. The first copy may take hours, and leaves little for the second to upload.
    private func copy(_ claims: [BoundClaim], whileUsedBy pod: Pod) async throws -> [String: Copy] {
        guard !claims.isEmpty else { return [:] }
        let copyAll: @Sendable (VolumeBackup.Consistency) async throws -> [String: Copy] = { consistency in
            var copies: [String: Copy] = [:]
            for claim in claims {
                copies[claim.name] = try await copy(
                    claim, from: claim.mount(in: pod), as: consistency, task.relying(on: pod))
            }
            return copies
        }
        let live = try await copyAll(.inconsistent)
        return try await quiescing(pod) { try await copyAll(.quiesced) } ?? live
    }

    /// The holder gives way to an application's pod, which may need the volume on another host.
    private func copy(unused claim: BoundClaim) async throws -> Copy {
        let site = site
        let idle = task.checking {
            guard let pod = try await site.users(of: [claim.name]).first(where: { $0.nodeName != nil }) else { return }
            throw VolumeTask.Interruption(description: "the pod \(pod.name) is starting or stopping")
        }
        try await idle.check()
        let held = try await idle.hold(claim.claim, on: claim.host)
        return try await copy(claim, from: claim.mount(in: held.holder), as: .offline, idle.relying(on: held.holder))
    }

    private func copy(
        _ claim: BoundClaim, from mount: VolumeMount, as consistency: VolumeBackup.Consistency, _ task: VolumeTask
    ) async throws -> Copy {
        let script = task.restic(for: claim.name).copy(isBlock: mount.isBlock)
        let log = try await task.move(
            task.objects.mover(script, on: mount.node, with: mount), step: "copying \(claim.name)")
        guard let id = Restic.copyID(in: log) else { throw StatusError(.invalid, "restic has not named its snapshot") }
        return Copy(id: id, node: mount.node, consistency: consistency)
    }

    private func commit(_ copy: Copy, of claim: BoundClaim, to backup: VolumeBackup) async throws {
        let machine = try await site.list(VolumeKind.virtualMachine, in: claim.claim.namespace).first {
            $0.diskClaims.contains(claim.claim.name)
        }
        if let machine { try await site.save(machine) }
        let script = task.restic(for: claim.name)
            .commit(copy.id, as: copy.consistency, uid: claim.claim.uid)
        let points = try await task.points(from: script, on: copy.node, step: "completing the backup of \(claim.name)")
        try await site.changeStatus(of: backup) {
            $0.points = points
            $0.claimTemplate = claim.claim.claimTemplate
            $0.virtualMachine = machine?.name
        }
    }

    // MARK: Hooks

    /// Runs `body` between a pod's hooks. Returns `nil` if there is no hook, if it may fail and has, or if the time for
    /// which an application may be held up is over.
    private func quiescing<Value: Sendable>(
        _ pod: Pod?, _ body: @escaping @Sendable () async throws -> Value
    ) async throws -> Value? {
        guard let pod, let present = try await site.client.find(pod.key),
            let hook = try BackupHook(.before, of: Pod(present)), hook.canRun
        else { return nil }
        // An application is not quiesced unless it can be resumed.
        _ = try BackupHook(.after, of: pod)
        var marked = first
        marked.quiescedPod = pod.name
        try await site.changeStatus(of: first) { $0.quiescedPod = pod.name }
        let outcome: Result<Value?, any Error>
        do {
            let limit: @Sendable () async throws -> Value? = {
                try await site.time.sleep(for: .seconds(task.policy.quiesceSeconds))
                task.logger.warning("a backup needs longer than quiesceSeconds", metadata: ["pod": "\(pod.key)"])
                return nil
            }
            let attempt: @Sendable () async throws -> Value? = { try await site.run(hook) ? body() : nil }
            outcome = .success(try await firstResult(of: [attempt, limit]))
        } catch {
            outcome = .failure(error)
        }
        let failure = try await site.resume(after: marked)
        let value = try outcome.get()
        if let failure { throw failure }
        // A mover that has run out of time still locks the repository.
        if value == nil { try await task.stopMovers() }
        return value
    }
}

extension VolumeSite {
    /// Keeps a VirtualMachine for its restore, in a Secret because it may have user data.
    fileprivate func save(_ machine: Unstructured) async throws {
        var secret = Secret(namespace: VolumeBackup.namespace, name: Self.secretName(of: machine.key))
        secret.encodedData = [machine.kind: Base64.encode(machine.withExistingDisks.json.encoded)]
        _ = try await client.apply(Unstructured(secret), by: Self.manager, force: true)
    }

    /// Returns a VirtualMachine as it was at its last backup; `nil` if there was none.
    func savedMachine(_ key: ObjectKey) async throws -> Unstructured? {
        let secret = try await client.find(
            Secret.self, namespace: VolumeBackup.namespace, name: Self.secretName(of: key))
        return try secret?.encodedData[key.kind.kind].flatMap(Base64.decode).map {
            Unstructured(json: try JSONValue(parsing: $0))
        }
    }

    private static func secretName(of machine: ObjectKey) -> String { "vm.\(machine.namespace).\(machine.name)" }
}
