import CorbelAPI
import Effects
import HostStateMachine
import Synchronization
import TestSupport
import Testing

@testable import HostAgent

@Suite("Host driver", .timeLimit(.minutes(1)))
struct HostDriverTests {
    private static let facts = HostFacts(
        booted: .a, bootID: "boot-1", slots: HostSlots(a: SlotContent(version: "1", digest: "sha256:1")),
        bootBlocks: .initial(committed: .a), journal: nil, hasDatastoreMember: false)

    @Test(
        "A task is in the journal before it is reported, and the quorum is checked before the host reboots",
        arguments: [false, true])
    func journalsBeforeReportingAndChecksQuorum(hasDatastoreMember: Bool) async throws {
        let steps = Mutex<[String]>([])
        let host = try TestHost(files: TestHost.controlPlaneFiles) { request in
            if request.url.hasSuffix("/kv/range") { steps.withLock { $0.append("quorum checked") } }
            return HTTPResponse([:])
        }
        let (events, continuation) = AsyncStream<HostEvent>.makeStream()
        var facts = Self.facts
        facts.hasDatastoreMember = hasDatastoreMember
        let driver = HostDriver(
            effects: host.effects, executor: host.executor, handover: host.handover, facts: facts,
            report: { report in
                guard let task = report.task else { return }
                let journal = host.files.texts["/var/lib/corbel/journal"] ?? ""
                let remembered = HostJournal.replay(journal.utf8).record.current?.task.id ?? "nothing"
                steps.withLock { $0.append("\(task.phase.rawValue) \(task.id), journal: \(remembered)") }
            },
            deliver: {
                let boot = try? await host.power.bootID()
                steps.withLock { $0.append("delivered in \(boot ?? "")") }
                continuation.finish()
            }, logger: host.logger)
        let target = HostState(revision: "r2", osVersion: "1", osImage: "", osDigest: "", kubernetesVersion: "")
        let task = HostTask(id: "t1", type: .reboot, target: target, epoch: 1, leaseTransitions: 0)
        continuation.yield(.specChanged(HostSpec(task: task)))
        do {
            try await driver.run(events) { continuation.yield($0) }
        } catch is CancellationError {
            // The driver was waiting for a tick.
        }
        let check = hasDatastoreMember ? ["quorum checked"] : []
        #expect(
            steps.withLock { $0 } == ["Applying t1, journal: t1"] + check + [
                "Rebooting t1, journal: t1", "delivered in boot-1",
            ] + check)
        #expect(try await host.power.bootID() == "boot-2")
    }

    @Test("A host that was leaving its cluster when its agent stopped is reset, even if etcd is unreachable")
    func resumesResetWithUnreachableEtcd() async throws {
        let settings: JSONValue = ["distribution": "kubeadm", "role": "control-plane", "mode": "Join"]
        let files = ["/var/lib/corbel/settings.json": settings.encodedText]
        let host = try TestHost(files: TestHost.controlPlaneFiles.merging(files) { $1 })
        let progress = TaskProgress(
            task: HostTask(id: "t1", type: .reset, epoch: 1, leaseTransitions: 0), step: .applying, previous: nil,
            newSlot: nil, bootID: "boot-1")
        var facts = Self.facts
        facts.journal = HostJournal.encode([.progress(progress)])
        facts.hasDatastoreMember = true
        let (events, continuation) = AsyncStream<HostEvent>.makeStream()
        let driver = HostDriver(
            effects: host.effects, executor: host.executor, handover: host.handover, facts: facts,
            report: { if $0.task?.phase == .done { continuation.finish() } }, deliver: {}, logger: host.logger)
        do {
            try await driver.run(events) { continuation.yield($0) }
        } catch is CancellationError {
            // The driver was waiting for a tick.
        }
        #expect(host.files.texts["/var/lib/etcd/member/wal"] == nil)
    }

    @Test("An agent that shuts down handles no more events, not even failures of its own actions")
    func stopsHandlingEventsOnShutdown() async throws {
        let host = try TestHost()
        let reports = Mutex(0)
        let driver = HostDriver(
            effects: host.effects, executor: host.executor, handover: host.handover, facts: Self.facts,
            report: { _ in reports.withLock { $0 += 1 } }, deliver: {}, logger: host.logger)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.cancelAll()
            group.addTask { try await driver.run(AsyncStream { $0.finish() }) { _ in } }
            try await group.waitForAll()
        }
        #expect(reports.withLock { $0 } == 0)
        #expect(host.files.texts.isEmpty)
    }
}
