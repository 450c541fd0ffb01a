import CorbelAPI
import Testing

@testable import ControlLoop

@Suite struct ControllerStateMachineTests {
    typealias Machine = ControllerStateMachine
    let workKey = Machine.WorkKey("copying", key("a"))

    private func synced(
        _ objects: [Unstructured], maxInFlight: Int = 16, queueLimit: Int = 100_000
    ) -> (Machine, [Machine.Action]) {
        var machine = Machine(
            reconcilers: [CopyingReconciler()], maxInFlight: maxInFlight, queueLimit: queueLimit)
        let lists = machine.start()
        #expect(lists == [.list(ConfigMap.groupKind), .list(Secret.groupKind)])
        let early = machine.handle(
            .listed(ConfigMap.groupKind, objects, resourceVersion: "10"), now: second(0), random: 0)
        #expect(early == [], "nothing is reconciled before every kind is listed")
        let actions = machine.handle(.listed(Secret.groupKind, [], resourceVersion: "10"), now: second(0), random: 0)
        return (machine, actions)
    }

    private func update(_ version: Int, copy: String) -> Mutation {
        .update(object("a", version: version, data: ["source": "x", "copy": copy]))
    }

    @Test("A key is not reconciled again until the cache contains its own write")
    func waitsForOwnWrite() {
        var (machine, actions) = synced([object("a", version: 5, data: ["source": "x"])])
        #expect(actions == [.perform(.init(key: workKey, mutations: [update(5, copy: "x")]))])
        let stored = object("a", version: 12, data: ["source": "x", "copy": "x"])
        #expect(machine.handle(.performed(workKey, [.done(stored)]), now: second(1), random: 0) == [])
        let stale = object("a", version: 11, data: ["source": "y"])
        #expect(machine.handle(.watched(ConfigMap.groupKind, .stored(stale)), now: second(1), random: 0) == [])
        #expect(machine.handle(.watched(ConfigMap.groupKind, .stored(stored)), now: second(2), random: 0) == [])
        #expect(machine.nextWake(now: second(2)) == nil)
    }

    @Test("A conflicting write is retried with the newer object from the cache")
    func retriesConflictWithNewerObject() {
        var (machine, _) = synced([object("a", version: 5, data: ["source": "x"])])
        let conflict = StatusError(.conflict, "modified")
        #expect(machine.handle(.performed(workKey, [.failed(conflict)]), now: second(0), random: 0) == [])
        let newer = object("a", version: 11, data: ["source": "z"])
        let actions = machine.handle(.watched(ConfigMap.groupKind, .stored(newer)), now: second(0), random: 0)
        let mutation = Mutation.update(object("a", version: 11, data: ["source": "z", "copy": "z"]))
        #expect(actions == [.perform(.init(key: workKey, mutations: [mutation]))])
    }

    @Test("A write that the server rejects as invalid is reported as a wait until it succeeds")
    func reportsRejection() {
        var (machine, first) = synced([object("a", version: 5, data: ["source": "x"])])
        let invalid = StatusError(.invalid, "data.copy: must be y")
        let actions = machine.handle(.performed(workKey, [.failed(invalid)]), now: second(0), random: 0)
        guard case .waits(let key, let waits)? = actions.first else {
            Issue.record("\(actions)")
            return
        }
        #expect(key == workKey && actions.count == 1)
        #expect(waits.map(\.reason) == [.writeRefused])
        #expect(waits.first?.on == workKey.key && waits.first?.message.hasSuffix(invalid.message) == true)
        #expect(machine.cache.snapshot.waits.of("copying").map(\.waits) == [waits])
        #expect(machine.handle(.tick, now: second(1), random: 0) == first, "the write is retried")
        let stored = object("a", version: 12, data: ["source": "x", "copy": "x"])
        let reported = machine.handle(.performed(workKey, [.done(stored)]), now: second(1), random: 0)
        #expect(reported == [.waits(workKey, [])])
    }

    @Test("The wait for a rejected manifest contains no values, which may be secret")
    func redactsRejectedValues() {
        let message = "Invalid value: {\"env\":\"hunter2: x\"}: field is immutable"
        let error = StatusError(
            .invalid, "Job is invalid: spec.template: " + message,
            causes: [.init(reason: "FieldValueInvalid", message: message, field: "spec.template")])
        let manifest = Mutation.applyManifest(object("a", version: 0), fieldManager: "layers")
        let wait = Wait(refusalOf: manifest, because: error)
        #expect(wait?.message == "the API server rejects \(key("a")): spec.template: field is immutable")
        #expect(Wait(refusalOf: manifest, because: StatusError(.conflict, "modified")) == nil)
        #expect(Wait(refusalOf: manifest, because: StatusError(.notFound, "no such kind")) != nil)
        let types = StatusError(
            .internalError, "errors:\n  .s: expected string, got &{hunter2}\n  .t: field not declared")
        let expected = "the API server rejects \(key("a")): errors:\n  .s: expected string\n  .t: field not declared"
        #expect(Wait(refusalOf: manifest, because: types)?.message == expected)
        #expect(Wait(refusalOf: .update(object("a", version: 1)), because: types) == nil)
    }

    @Test(
        "A field error that ends with the rejected value is reduced to its type", arguments: ["Invalid", "Duplicate"])
    func redactsTrailingValue(type: String) {
        let cause = StatusError.Cause(reason: "", message: "\(type) value: \"hunter2\"", field: "spec.name")
        let manifest = Mutation.applyManifest(object("a", version: 0), fieldManager: "layers")
        let message = manifest.redactedMessage(of: StatusError(.invalid, "invalid", causes: [cause]))
        #expect(message == "spec.name: \(type) value")
    }

    @Test(
        "A secret value is masked in a webhook's free text",
        arguments: [
            ("pa\"ss", "pa\"ss"), ("pa\"ss", #"pa\"ss"#), ("hunter2", "aHVudGVyMg=="), ("aHVudGVyMg==", "hunter2"),
        ])
    func masksSecrets(secret: String, quoted: String) {
        let manifest = Mutation.applyManifest(object("a", version: 0), fieldManager: "layers", secrets: [secret])
        #expect(manifest.redactedMessage(of: StatusError(.forbidden, "\(quoted) is too weak")) == "*** is too weak")
    }

    @Test("A failed write skips the writes after it unless they are independent of it")
    func failureSkipsDependentWrites() {
        let (manifest, map) = (
            Mutation.applyManifest(object("a", version: 0), fieldManager: "layers"), object("a", version: 1)
        )
        let eviction = Mutation.evict(key("a"), uid: "u")
        let (no, later) = (StatusError(.invalid, "no"), StatusError(.tooManyRequests, "not now"))
        let cases: [([Mutation], [Machine.WriteResult], Bool)] = [
            ([manifest, .remove(key("b"))], [.failed(no)], true), ([.remove(key("b")), manifest], [.failed(no)], true),
            ([manifest, .update(map)], [.failed(no)], false), ([.update(map), manifest], [.failed(no)], false),
            ([manifest, manifest, .update(map)], [.failed(no), .done(nil)], false),
            ([manifest, manifest], [.noResponse], false), ([eviction, .update(map)], [.failed(later)], true),
            ([eviction, .update(map)], [.failed(no)], false), ([manifest], [.done(nil)], false),
            ([eviction, .evict(key("b"), uid: "v")], [.failed(no)], true),
        ]
        for (mutations, results, continues) in cases {
            let work = Machine.Work(key: workKey, mutations: mutations)
            #expect((work.next(after: results) == mutations.last) == continues, "\(mutations) after \(results)")
        }
    }

    @Test("A rejection is forgotten once the write is no longer needed")
    func forgetsRejection() {
        var (machine, _) = synced([object("a", version: 5, data: ["source": "x"])])
        let invalid = StatusError(.invalid, "data.copy: must be y")
        _ = machine.handle(.performed(workKey, [.failed(invalid)]), now: second(0), random: 0)
        let given = object("a", version: 6, data: ["source": "x", "copy": "x"])
        let actions = machine.handle(.watched(ConfigMap.groupKind, .stored(given)), now: second(0), random: 0)
        #expect(actions == [.waits(workKey, [])])
    }

    @Test("A write without a response is verified by a read", arguments: [true, false])
    func readsAfterLostResponse(wasWritten: Bool) {
        var (machine, _) = synced([object("a", version: 5, data: ["source": "x"])])
        #expect(machine.handle(.performed(workKey, [.noResponse]), now: second(0), random: 0) == [.read(key("a"))])
        #expect(machine.handle(.tick, now: second(5), random: 0) == [], "the key waits for the read")
        let data = wasWritten ? ["source": "x", "copy": "x"] : ["source": "x"]
        let response = object("a", version: wasWritten ? 11 : 5, data: data)
        let actions = machine.handle(.read(key("a"), response), now: second(6), random: 0)
        #expect(actions == (wasWritten ? [] : [.perform(.init(key: workKey, mutations: [update(5, copy: "x")]))]))
    }

    @Test("A late read of a deleted object ends the wait for the cache without bringing the object back")
    func ignoresLateReadOfDeletedObject() {
        var (machine, _) = synced([object("a", version: 5, data: ["source": "x"])])
        _ = machine.handle(.performed(workKey, [.noResponse]), now: second(0), random: 0)
        let gone = Machine.Event.watched(ConfigMap.groupKind, .deleted(object("a", version: 12)))
        #expect(machine.handle(gone, now: second(1), random: 0) == [])
        let late = Machine.Event.read(key("a"), object("a", version: 5, data: ["source": "x"]))
        #expect(machine.handle(late, now: second(2), random: 0) == [])
        #expect(machine.cache.snapshot[key("a")] == nil)
        #expect(machine.nextWake(now: second(2)) == nil, "the key no longer waits")
    }

    @Test("A kind is listed again if its watch does not show the controller's own write")
    func relistsWhenLagging() {
        var (machine, _) = synced([object("a", version: 5, data: ["source": "x"])])
        let stored = object("a", version: 12, data: ["source": "x", "copy": "x"])
        _ = machine.handle(.performed(workKey, [.done(stored)]), now: second(0), random: 0)
        #expect(machine.nextWake(now: second(0)) == second(30))
        #expect(machine.handle(.tick, now: second(30), random: 0) == [.list(ConfigMap.groupKind)])
        let list = Machine.Event.listed(ConfigMap.groupKind, [stored], resourceVersion: "13")
        #expect(machine.handle(list, now: second(31), random: 0) == [])
        #expect(machine.nextWake(now: second(31)) == nil)
    }

    /// Copies like ``CopyingReconciler``, and then needs the current Secrets.
    private struct Thorough: Reconciler {
        let name = "copying"
        var primary: GroupKind { ConfigMap.groupKind }
        var watches: [WatchedKind] { CopyingReconciler().watches }

        func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
            var outcome = CopyingReconciler().reconcile(key, in: snapshot, now: now)
            outcome.relists = [Secret.groupKind]
            return outcome
        }
    }

    @Test("A key is not reconciled again until the kinds that it wants listed after its write have been")
    func relistsOnRequest() {
        var machine = Machine(reconcilers: [Thorough()])
        _ = machine.start()
        let lists: [Machine.Event] = [
            .listed(ConfigMap.groupKind, [object("a", version: 5, data: ["source": "x"])], resourceVersion: "10"),
            .listed(Secret.groupKind, [], resourceVersion: "10"),
        ]
        #expect(machine.handle(lists, now: second(0), wallClock: second(0), random: 0).count == 1)
        let stored = object("a", version: 12, data: ["source": "x", "copy": "x"])
        #expect(
            machine.handle(.performed(workKey, [.done(stored)]), now: second(1), random: 0) == [
                .list(Secret.groupKind)
            ])
        let changed = object("a", version: 13, data: ["source": "y", "copy": "x"])
        #expect(machine.handle(.watched(ConfigMap.groupKind, .stored(changed)), now: second(2), random: 0) == [])
        let list = Machine.Event.listed(Secret.groupKind, [], resourceVersion: "14")
        #expect(machine.handle(list, now: second(3), random: 0).count == 1, "the key is reconciled again")
    }

    @Test("A list that was requested before a write does not end its key's wait for the cache")
    func outdatedListKeepsCacheWait() {
        var (machine, _) = synced([object("a", version: 5, data: ["source": "x"])])
        let relist = Machine.Event.watched(ConfigMap.groupKind, .expired)
        #expect(machine.handle(relist, now: second(0), random: 0) == [.list(ConfigMap.groupKind)])
        let stored = object("a", version: 12, data: ["source": "x", "copy": "x"])
        _ = machine.handle(.performed(workKey, [.done(stored)]), now: second(1), random: 0)
        let outdated = object("a", version: 11, data: ["source": "y"])
        let list = Machine.Event.listed(ConfigMap.groupKind, [outdated], resourceVersion: "11")
        #expect(machine.handle(list, now: second(2), random: 0) == [])
        #expect(machine.handle(.watched(ConfigMap.groupKind, .stored(stored)), now: second(3), random: 0) == [])
        #expect(machine.nextWake(now: second(3)) == nil, "the key no longer waits")
    }

    @Test("A list that was requested after a write ends the wait for the cache, even in a restored store")
    func newListEndsCacheWait() {
        var (machine, _) = synced([object("a", version: 5, data: ["source": "x"])])
        _ = machine.handle(.watched(ConfigMap.groupKind, .expired), now: second(0), random: 0)
        let stored = object("a", version: 12, data: ["source": "x", "copy": "x"])
        _ = machine.handle(.performed(workKey, [.done(stored)]), now: second(1), random: 0)
        #expect(machine.handle(.tick, now: second(31), random: 0) == [], "a list is in flight")
        let restored = Machine.Event.listed(ConfigMap.groupKind, [], resourceVersion: "3")
        #expect(machine.handle(restored, now: second(32), random: 0) == [])
        #expect(machine.nextWake(now: second(32)) == second(61))
        #expect(machine.handle(.tick, now: second(61), random: 0) == [.list(ConfigMap.groupKind)])
        let old = object("a", version: 3, data: ["source": "x"])
        let next = Machine.Event.listed(ConfigMap.groupKind, [old], resourceVersion: "4")
        #expect(
            machine.handle(next, now: second(62), random: 0) == [
                .perform(.init(key: workKey, mutations: [update(3, copy: "x")]))
            ])
    }

    @Test(
        "A step of the wall clock reconciles every object with the new time, and does not change delays",
        arguments: [-86_400, 86_400])
    func reconcilesAfterClockStep(step: Int64) {
        func waits(at time: Timestamp) -> [Machine.Action] {
            let wait = Wait(.waitingForHost, time.rfc3339, on: key("a"), unblockedBy: "time")
            return [.waits(Machine.WorkKey("punctual", key("a")), [wait])]
        }
        var machine = Machine(reconcilers: [PunctualReconciler()])
        _ = machine.start()
        let list = Machine.Event.listed(ConfigMap.groupKind, [object("a", version: 5)], resourceVersion: "10")
        _ = machine.handle([list], now: second(0), wallClock: second(100_000), random: 0)
        #expect(machine.cache.snapshot.watchedSince == second(100_000))
        #expect(machine.handle([.tick], now: second(10), wallClock: second(100_010), random: 0) == [])
        let later = second(100_029 + step)
        #expect(machine.handle([.tick], now: second(29), wallClock: later, random: 0) == waits(at: later))
        #expect(machine.nextWake(now: second(29)) == second(30))
        let due = later + .seconds(1)
        #expect(machine.handle([.tick], now: second(30), wallClock: due, random: 0) == waits(at: due))
        #expect(machine.nextWake(now: second(30)) == second(60))
        #expect(machine.cache.snapshot.watchedSince == later, "reconcilers learn when the clock was set")
    }

    @Test("Reconcilers never see a time before `watchedSince`")
    func watchedSinceIsNeverInFuture() {
        var machine = Machine(reconcilers: [PunctualReconciler()])
        _ = machine.handle([.tick], now: second(0), wallClock: second(100_000), random: 0)
        _ = machine.handle([.tick], now: second(5), wallClock: second(99_995), random: 0)
        #expect(machine.cache.snapshot.watchedSince == second(99_995))
    }

    @Test("An expired watch is listed again, and reconciling continues in the meantime")
    func relistsExpiredWatch() {
        var (machine, _) = synced([object("a", version: 5)])
        #expect(
            machine.handle(.watched(ConfigMap.groupKind, .expired), now: second(0), random: 0) == [
                .list(ConfigMap.groupKind)
            ])
        let changed = object("a", version: 11, data: ["source": "x"])
        let actions = machine.handle(.watched(ConfigMap.groupKind, .stored(changed)), now: second(0), random: 0)
        #expect(actions.contains(.perform(.init(key: workKey, mutations: [update(11, copy: "x")]))))
    }

    @Test("Several changes in one batch cause a single reconcile of the latest state")
    func coalescesChanges() {
        var (machine, _) = synced([object("a", version: 5)])
        let news = (11...14).map { version in
            Machine.Event.watched(
                ConfigMap.groupKind, .stored(object("a", version: version, data: ["source": "\(version)"])))
        }
        let expected = Mutation.update(object("a", version: 14, data: ["source": "14", "copy": "14"]))
        let actions = machine.handle(news, now: second(1), wallClock: second(1), random: 0)
        #expect(actions == [.waits(workKey, []), .perform(.init(key: workKey, mutations: [expected]))])
    }

    @Test("Waits are reported only when they change")
    func reportsWaits() {
        var (machine, actions) = synced([object("a", version: 5)])
        let wait = Wait(.waitingForHost, "data.source is missing", on: key("a"), unblockedBy: "data.source is set")
        #expect(actions == [.waits(workKey, [wait])])
        let again = object("a", version: 11, data: ["other": "1"])
        #expect(machine.handle(.watched(ConfigMap.groupKind, .stored(again)), now: second(0), random: 0) == [])
        let changed = object("a", version: 12, data: ["source": "x", "copy": "x"])
        let ended = machine.handle(.watched(ConfigMap.groupKind, .stored(changed)), now: second(0), random: 0)
        #expect(ended == [.waits(workKey, [])])
    }

    /// Reports the waits of another reconciler in batches. Nothing else wakes it.
    private struct Relaying: Reconciler {
        let name = "relaying"
        var primary: GroupKind { Secret.groupKind }
        var watches: [WatchedKind] { [] }
        var batchPeriod: Duration { .seconds(2) }

        func objectsToWake(forWaitsAt key: ObjectKey, in snapshot: Snapshot) -> [ObjectKey] {
            snapshot.list(primary).map(\.key)
        }

        func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
            let names = snapshot.waits.of("copying").map(\.key.name).joined(separator: ",")
            return Outcome(waits: [Wait(.waitingForHost, names, on: key, unblockedBy: "nothing")])
        }
    }

    @Test("Waits wake the reconcilers that read them, once per batch")
    func waitsWakeReaders() {
        var machine = Machine(reconcilers: [CopyingReconciler(), Relaying()])
        _ = machine.start()
        var secret = Secret(namespace: "n", name: "s")
        secret.resourceVersion = "1"
        let lists: [Machine.Event] = [
            .listed(ConfigMap.groupKind, [object("a", version: 5)], resourceVersion: "10"),
            .listed(Secret.groupKind, [Unstructured(secret)], resourceVersion: "10"),
        ]
        func relayed(_ actions: [Machine.Action]) -> [String] {
            actions.compactMap {
                if case .waits(let key, let waits) = $0, key.reconciler == "relaying" {
                    waits.first?.message
                } else {
                    nil
                }
            }
        }
        #expect(relayed(machine.handle(lists, now: second(0), wallClock: second(0), random: 0)) == [])
        #expect(machine.nextWake(now: second(0)) == second(2))
        let another = Machine.Event.watched(ConfigMap.groupKind, .stored(object("b", version: 11)))
        #expect(relayed(machine.handle(another, now: second(1), random: 0)) == [])
        #expect(relayed(machine.handle(.tick, now: second(2), random: 0)) == ["a,b"])
        #expect(machine.nextWake(now: second(2)) == nil)
        let changed = Machine.Event.watched(
            ConfigMap.groupKind, .stored(object("a", version: 12, data: ["source": "x", "copy": "x"])))
        #expect(relayed(machine.handle(changed, now: second(3), random: 0)) == [])
        #expect(relayed(machine.handle(.tick, now: second(5), random: 0)) == ["b"])
    }

    @Test("No wake-up is scheduled until every kind is listed")
    func schedulesNoWakeBeforeSync() {
        var machine = Machine(reconcilers: [CopyingReconciler(), Relaying()])
        _ = machine.start()
        var secret = Secret(namespace: "n", name: "s")
        secret.resourceVersion = "1"
        let list = Machine.Event.listed(Secret.groupKind, [Unstructured(secret)], resourceVersion: "10")
        #expect(machine.handle(list, now: second(0), random: 0) == [])
        #expect(machine.nextWake(now: second(60)) == nil)
    }

    @Test("A change of a watched kind triggers a reconcile of the primary object only if it matches the predicate")
    func appliesWatchPredicates() {
        struct Picky: Reconciler {
            let name = "picky"
            var primary: GroupKind { Secret.groupKind }
            var watches: [WatchedKind] {
                [
                    WatchedKind(
                        ConfigMap.groupKind,
                        predicate: .matching { $0.old?.json["data"] != $0.new?.json["data"] },
                        affects: { _, snapshot in snapshot.list(Secret.groupKind).map(\.key) })
                ]
            }

            func reconcile(_ key: ObjectKey, in _: Snapshot, now: Timestamp) -> Outcome {
                Outcome(waits: [Wait(.waitingForHost, now.rfc3339, on: key, unblockedBy: "time")])
            }
        }
        var machine = Machine(reconcilers: [Picky()])
        _ = machine.start()
        var secret = Secret(namespace: "n", name: "s")
        secret.resourceVersion = "1"
        _ = machine.handle(
            [
                .listed(ConfigMap.groupKind, [object("a", version: 5)], resourceVersion: "10"),
                .listed(Secret.groupKind, [Unstructured(secret)], resourceVersion: "10"),
            ], now: second(0), wallClock: second(0), random: 0)
        let same = Machine.Event.watched(ConfigMap.groupKind, .stored(object("a", version: 11)))
        #expect(machine.handle(same, now: second(1), random: 0) == [])
        let other = Machine.Event.watched(ConfigMap.groupKind, .stored(object("a", version: 12, data: ["x": "y"])))
        #expect(machine.handle(other, now: second(2), random: 0).count == 1)
    }

    /// Copies `source` to the status, and reports the time of its last reconcile.
    private struct Recording: Reconciler {
        let name = "recording"
        var primary: GroupKind { ConfigMap.groupKind }
        var predicate: ChangePredicate { .spec { [$0.json["status", "request"]] } }
        var predicateForOthers: ChangePredicate { .ignoring(status: ["progress"]) }
        var watches: [WatchedKind] { [] }

        func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
            guard var map = snapshot[key] else { return .done }
            let wait = Wait(.waitingForHost, now.rfc3339, on: key, unblockedBy: "time")
            let source = map.json["data", "source"]
            guard map.json["status", "copy"] != source else { return Outcome(waits: [wait]) }
            map.json["status", "copy"] = source
            return Outcome([.updateStatus(map)], waits: [wait])
        }
    }

    /// Returns a machine whose only reconciler has sent its first write and received `result` as the response.
    private func recording(_ result: (Unstructured) -> Machine.WriteResult) -> (machine: Machine, stored: Unstructured)
    {
        var machine = Machine(reconcilers: [Recording()])
        _ = machine.start()
        let list = Machine.Event.listed(
            ConfigMap.groupKind, [object("a", version: 5, data: ["source": "x"])], resourceVersion: "10")
        #expect(machine.handle(list, now: second(0), random: 0).count == 2)
        var stored = object("a", version: 11, data: ["source": "x"])
        stored.json["status", "copy"] = "x"
        let recording = Machine.WorkKey("recording", key("a"))
        _ = machine.handle(.performed(recording, [result(stored)]), now: second(1), random: 0)
        return (machine, stored)
    }

    private func isReconciled(_ object: Unstructured, by machine: inout Machine, at time: Int64) -> Bool {
        let news = Machine.Event.watched(ConfigMap.groupKind, .stored(object))
        return !machine.handle(news, now: second(time), random: 0).isEmpty
    }

    @Test(
        "A reconciler's own write triggers it again only if a field that it reads has changed too",
        arguments: [false, true])
    func ignoresOwnWrite(isRequested: Bool) {
        var (machine, stored) = recording {
            var response = $0
            if isRequested { response.json["status", "request"] = true }
            return .done(response)
        }
        if isRequested { stored.json["status", "request"] = true }
        #expect(isReconciled(stored, by: &machine, at: 2) == isRequested)
    }

    @Test(
        "A change by another client triggers a reconcile unless the reconciler neither reads nor writes the field",
        arguments: [("copy", true), ("progress", false)])
    func reconcilesForeignChanges(field: String, isReconciled: Bool) {
        var (machine, stored) = recording { .done($0) }
        #expect(!self.isReconciled(stored, by: &machine, at: 2))
        stored.resourceVersion = "12"
        stored.json["status", field] = "by another"
        #expect(self.isReconciled(stored, by: &machine, at: 3) == isReconciled)
    }

    @Test("A change that arrives before the reconciler's own write is reconciled once the cache has that write")
    func reconcilesEarlyChanges() {
        var (machine, stored) = recording { .done($0) }
        var requested = object("a", version: 10, data: ["source": "x"])
        requested.json["status", "request"] = true
        #expect(!isReconciled(requested, by: &machine, at: 2))
        stored.json["status", "request"] = true
        #expect(isReconciled(stored, by: &machine, at: 3))
    }

    @Test("The result of a write without a response always triggers a reconcile")
    func reconcilesAfterLostResponse() {
        var (machine, stored) = recording { _ in .noResponse }
        #expect(machine.handle(.read(key("a"), stored), now: second(2), random: 0).count == 1)
    }

    @Test("The last of more objects than a queue holds is reconciled, even if the others need nothing")
    func outgrowsQueue() {
        let settled = (0..<9).map { object("k\($0)", version: 5, data: ["source": "x", "copy": "x"]) }
        var (machine, actions) = synced(settled + [object("z", version: 5, data: ["source": "x"])], queueLimit: 3)
        for _ in 0..<10 { actions += machine.handle(.tick, now: second(1), random: 0) }
        #expect(machine.inFlight.keys.map(\.key.name) == ["z"], "\(actions)")
    }

    @Test("At most `maxInFlight` keys are in flight, and keys that do not fit into the queue are not lost")
    func boundsWorkInFlight() {
        let objects = (0..<5).map { object("k\($0)", version: 5, data: ["source": "x"]) }
        var (machine, actions) = synced(objects, maxInFlight: 2, queueLimit: 3)
        var seen: Set<String> = []
        var version = 20
        for _ in 0..<20 {
            #expect(machine.inFlight.count <= 2)
            var next: [Machine.Action] = []
            for case .perform(let work) in actions {
                seen.insert(work.key.key.name)
                version += 1
                let stored = object(work.key.key.name, version: version, data: ["source": "x", "copy": "x"])
                next += machine.handle(.performed(work.key, [.done(stored)]), now: second(1), random: 0)
                next += machine.handle(.watched(ConfigMap.groupKind, .stored(stored)), now: second(1), random: 0)
            }
            actions = next
        }
        #expect(seen.count == 5)
    }
}
