import CorbelAPI
import Testing
import VolumeBackups

struct BackupScheduleTests {
    private let now = Timestamp(seconds: 1_800_000_000)
    private let day = Duration.seconds(86_400)

    private func claim(_ name: String, labels: [String: String] = [:]) -> Unstructured {
        var claim = Unstructured(claim: name, in: "shop", from: ["spec": ["volumeName": .string("pv-\(name)")]])
        claim.labels = labels
        claim.status["phase"] = "Bound"
        return claim
    }

    private func backup(_ name: String, age: Duration?, failure: String? = nil) -> VolumeBackup {
        var backup = VolumeBackup(claim: name, in: "shop")
        backup.attemptedAt = age.map { now + (.zero - $0) }
        backup.failure = failure
        if failure == nil, let time = backup.attemptedAt { backup.points = [VolumeBackup.Point { $0.time = time }] }
        return backup
    }

    private func restore(_ name: String, _ phase: VolumeRestore.Phase, age: Duration? = nil) -> VolumeRestore {
        var restore = VolumeRestore(namespace: VolumeBackup.namespace, name: name)
        restore.claimNamespace = "shop"
        restore.volumes = [VolumeRestore.Volume { $0.claimName = name }]
        restore.phase = phase
        restore.attemptedAt = age.map { now + (.zero - $0) }
        return restore
    }

    private func schedule(
        _ backups: [VolumeBackup] = [], policy: JSONValue? = [:], claims: [Unstructured]? = nil,
        restores: [VolumeRestore] = []
    ) -> BackupSchedule {
        BackupSchedule(
            policy: policy.map { VolumeBackupPolicy(json: $0) }, claims: claims ?? backups.map { claim($0.claimName) },
            backups: backups, restores: restores, now: now)
    }

    @Test func selectsLastingClaimsThatMatch() {
        var (pending, ephemeral) = (claim("pending"), claim("ephemeral"))
        pending.status["phase"] = "Pending"
        ephemeral.setController(Pod(namespace: "shop", name: "job"))
        let claims = [
            claim("data"), claim("cache", labels: ["backup": "false"]), pending, ephemeral,
            claim("clone", labels: [VolumeBackup.taskLabel: "claim"]),
        ]
        let selective = schedule(policy: ["selector": "backup!=false"], claims: claims)
        #expect(selective.missingBackups.map(\.name) == ["shop.data"])
        #expect(selective.report.claims.map { $0.name } == ["shop/cache", "shop/data"])
        #expect(schedule(policy: nil, claims: claims).missingBackups.isEmpty)
        #expect(schedule(policy: nil, claims: claims).report.total == 2)
    }

    @Test func answersRequestForClaimThatIsNotSelected() {
        var requested = backup("a", age: day)
        requested.request = "now"
        #expect(schedule([requested]).unservedRequests.isEmpty)
        #expect(schedule([requested], claims: []).unservedRequests == [requested])
        #expect(schedule([requested], policy: ["selector": "backup=true"]).unservedRequests == [requested])
        #expect(schedule([backup("a", age: day)], claims: []).unservedRequests.isEmpty)
    }

    @Test func takesWhatIsDue() {
        #expect(schedule([backup("a", age: day - .seconds(1))]).nextBackup == nil)
        #expect(schedule([backup("a", age: day), backup("b", age: day * 2)]).nextBackup?.claimName == "b")
        #expect(schedule([backup("a", age: .seconds(599), failure: "x")]).nextBackup == nil)
        #expect(schedule([backup("a", age: .seconds(600), failure: "x")]).nextBackup != nil)
        #expect(schedule([backup("a", age: day * -400)]).nextBackup != nil)
        #expect(schedule([backup("a", age: nil)], policy: ["intervalMinutes": 0]).nextBackup == nil)
    }

    @Test func requestComesFirst() {
        var requested = backup("b", age: .seconds(1))
        requested.request = "now"
        #expect(schedule([backup("a", age: nil), requested]).nextBackup?.claimName == "b")
        requested.handledRequest = "now"
        #expect(schedule([requested]).nextBackup == nil)
    }

    @Test func halfRestoredVolumeIsNotBackedUp() {
        let stuck = schedule([backup("a", age: nil)], restores: [restore("a", .restoring, age: .seconds(1))])
        #expect(stuck.nextBackup == nil && stuck.nextRestore == nil)
        #expect(stuck.report.claims.first?.restore != nil)
    }

    @Test func backupWaitsForARestoreUnlessItIsStuck() {
        var waiting = restore("b", .restoring, age: .seconds(1))
        waiting.json["metadata", "creationTimestamp"] = .string(now.rfc3339)
        #expect(schedule([backup("a", age: nil)], restores: [waiting]).nextBackup == nil)
        waiting.json["metadata", "creationTimestamp"] = .string((now + (.zero - day)).rfc3339)
        #expect(schedule([backup("a", age: nil)], restores: [waiting]).nextBackup != nil)
    }

    @Test func postponedBackupLetsOthersGo() {
        var postponed = backup("a", age: nil)
        postponed.interruptedAt = now
        #expect(schedule([postponed, backup("b", age: day)]).nextBackup?.claimName == "b")
    }

    @Test func sharedVolumeIsInNoGroup() {
        let backups = ["own", "logs", "shared", "other"].map { backup($0, age: nil) }
        var claims = backups.map { claim($0.claimName) }
        claims[2].spec["accessModes"] = ["ReadWriteMany"]
        var pod = Pod(namespace: "shop", name: "web")
        pod.spec["volumes"] = .array(
            claims.prefix(3).map { ["persistentVolumeClaim": ["claimName": .string($0.name)]] })
        #expect(
            schedule(backups, claims: claims).group(of: backups[0], usedBy: pod).map { $0.claimName } == [
                "own", "logs",
            ])
    }

    @Test func longestClaimsGetDistinctNames() {
        let names = ["a", "b"].map { VolumeBackup(claim: String(repeating: "c.", count: 126) + $0, in: "shop").name }
        #expect(names[0] != names[1] && names.allSatisfy { $0.count < 240 && !$0.contains(".-") })
    }

    @Test func stuckRestoreTakesTurns() {
        let restores = [restore("a", .restoring, age: .seconds(40)), restore("b", .pending), restore("0", .failed)]
        #expect(schedule(restores: restores).nextRestore?.name == "b")
        #expect(RestoreGate.claims(of: restores) == ["shop/a"])
    }

    @Test func restoredClusterHoldsBackPodsAtOnce() {
        let restores = RestoreGate.restores(ofClusterRestore: "0123456789", [backup("a", age: nil)])
        #expect(RestoreGate.claims(of: restores) == ["shop/a"])
    }

    @Test func backupsOutliveTheirClaim() {
        let left = schedule([backup("kept", age: day * 99), backup("empty", age: nil)], claims: [])
        #expect(left.obsolete.map(\.name) == ["shop.empty"])
        #expect(left.nextBackup == nil && left.report.claims.isEmpty)
    }

    @Test func reportPutsProblemsBeforeItsLimit() {
        let healthy = (0..<VolumeReport.limit).map { backup("a\($0)", age: .seconds(1)) }
        let problems = [backup("x", age: nil), backup("y", age: day * 2), backup("z", age: .zero, failure: "full")]
        let report = schedule(healthy + problems).report
        #expect(report.claims.prefix(3).map { $0.name } == ["shop/y", "shop/z", "shop/x"])
        #expect(report.claims.count == VolumeReport.limit && report.total == VolumeReport.limit + 3)
    }
}
