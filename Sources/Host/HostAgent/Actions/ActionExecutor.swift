import CorbelAPI
import Distributions
import Effects
import HostStateMachine
import Logging
import ResourceClient

/// Carries out the actions of `HostStateMachine`. Every operation is idempotent, since it may be repeated after a crash.
struct ActionExecutor: Sendable {
    let configuration: AgentConfiguration
    let effects: HostEffects
    let record: HostRecordFiles
    let images: ImageDownloader
    let settings: SettingsReader
    let site: SiteAccess
    let logger: Logger
    /// Admits one at a time to the configuration of the system: an action, or the hourly stages.
    let turn = AsyncSemaphore(width: 1)

    private var etcd: EtcdClient { EtcdClient(effects: effects, address: configuration.address) }

    private var certificates: CertificateWatcher { CertificateWatcher(effects: effects, record: record) }

    private var stages: StageRunner { StageRunner(effects: effects, steps: steps, logger: logger) }

    private var steps: StepRunner { stepRunner(effects) }

    /// Returns a runner of steps that takes the distribution's programs from the slot that is not booted.
    private func stepsFromNewSlot(_ distribution: any KubernetesDistribution) -> StepRunner {
        var routed = effects
        routed.commands = RoutedCommands(
            programs: distribution.programs, runner: effects.inactiveSlot, others: effects.commands)
        return stepRunner(routed)
    }

    private func stepRunner(_ effects: HostEffects) -> StepRunner {
        StepRunner(
            effects: effects,
            conditions: ConditionChecker(effects: effects, site: site, address: configuration.address),
            logger: logger)
    }

    /// - Parameter isLeavingCluster: Whether the host has been told to leave its cluster. A reset then waits for
    ///   nothing in that cluster: etcd has already removed this host's member, or ends with it.
    /// - Throws: ``HostFailure``.
    func perform(
        _ operation: HostAction.Operation, isLeavingCluster: Bool = false,
        progress: @escaping @Sendable (Int) async -> Void
    ) async throws -> HostResult {
        try await HostFailure.mapping {
            switch operation {
            case .writeJournal(let entry): try await record.append(entry)
            case .rewriteJournal(let entries): try await record.rewrite(entries)
            case .downloadImage(let reference, let digest):
                try await images.download(reference, digest: digest, progress: progress)
            case .writeSlot(_, let digest, let version):
                try await images.writeSlot(digest: digest, version: version, progress: progress)
            case .prepareSlot(let version): try await prepareSlot(kubernetesVersion: version)
            case .setBootVariables(let write): try await effects.bootLoader.writeBlock(write.copy, write.bytes)
            case .commit(let write):
                // First, so that a crash between the two cannot leave a committed system with a strict kernel.
                try await steps.run([Self.endOfStrictness])
                try await effects.bootLoader.writeBlock(write.copy, write.bytes)
            case .confirmEtcdQuorum:
                if let refusal = try await etcd.downtimeCheck(of: configuration.name).refusal { throw refusal }
            case .reboot: try await effects.power.reboot()
            case .applyConfiguration(let state, let occasion):
                try await alone { try await applyConfiguration(state, at: occasion) }
            case .restartServices(let names):
                try await alone { for name in names { try await effects.services.restart(name) } }
            case .runSteps(let procedure): return try await alone { try await run(procedure) }
            case .removeEtcdMember(_, configuration.name):
                try await etcd.leave(as: configuration.name, asking: otherServers())
            case .removeEtcdMember(let id, let host): try await etcd.remove(id, of: host)
            case .moveEtcdLeader(let name): try await etcd.moveLeader(to: name, from: configuration.name)
            case .snapshotEtcd(let name, let task):
                return HostResult(value: try await snapshot(name, before: task))
            case .renewCertificates(let state, let time):
                try await alone { try await renewCertificates(of: state, within: time) }
                return HostResult(certificates: try? await certificates.check())
            case .resetHost: try await alone { try await reset(isLeavingCluster: isLeavingCluster) }
            case .forgetSite: try await site.directory.forget()
            case .report, .scheduleTick, .cancel: preconditionFailure("the driver carries out \(operation) itself")
            }
            return HostResult()
        }
    }

    /// Runs `body` when nothing else changes the configuration of the system.
    private func alone<Value: Sendable>(_ body: () async throws -> Value) async throws -> Value {
        await turn.enter()
        defer { turn.leave() }
        // The plan may have cancelled the action while it waited.
        try Task.checkCancellation()
        return try await body()
    }

    /// Ends the panics that `packaging/boot/grub.cfg` asks for while a system is on trial. A committed system has to
    /// survive a disk that stalls for minutes.
    private static let endOfStrictness = HostStep(
        "stop the kernel from panicking when a task hangs or a processor locks up",
        .shell(
            "cd /proc/sys/kernel && echo 0 | tee hung_task_panic softlockup_panic hardlockup_panic",
            timeout: HostStep.commandTimeout),
        mayFail: true)

    private func snapshot(_ name: String, before task: String?) async throws -> JSONValue {
        // The first attempt's snapshot is kept unchecked: etcdctl names a file only once it is complete, and a check
        // also fails if the agent stops.
        guard let task, let first = try await record.snapshot(named: Self.fileName(name)) else {
            return try await save(name)
        }
        let own = "\(name)-\(task)"
        if let saved = try await present(own) { return saved }
        return try await save(own, sparing: first)
    }

    /// Returns the report on the snapshot with the given name. One that etcd's tools cannot read counts as missing.
    private func present(_ name: String) async throws -> JSONValue? {
        guard let path = try await record.snapshot(named: Self.fileName(name)) else { return nil }
        return try? await etcd.snapshot(at: path)
    }

    private func save(_ name: String, sparing first: String? = nil) async throws -> JSONValue {
        let size = try await etcd.databaseSize()
        return try await etcd.snapshot(
            to: try await record.place(forSnapshot: Self.fileName(name), of: size, sparing: first))
    }

    private static func fileName(_ name: String) -> String {
        name.filter { $0.isLetter || $0.isNumber || $0 == "-" }
    }

    // MARK: Distributions

    private func applyConfiguration(_ state: HostState, at occasion: ConfigurationOccasion) async throws {
        guard let node = try await settings.node(for: state) else { return }
        if occasion != .start { try await confirmVersion(node) }
        let restarts = occasion != .task(restartsKubelet: false)
        let list = try node.distribution.configure(node.specification, restartsNode: restarts)
        try await change(node.specification.role, by: list, with: steps)
        try await stages.run(node.stages)
    }

    private func confirmVersion(_ node: NodeSettings) async throws {
        try await steps.run(node.distribution.confirmVersion(node.specification))
    }

    /// Runs the `reconcile` stage once an hour, until it is cancelled.
    func keepReconciling() async throws {
        while true {
            try await effects.time.sleep(for: .seconds(3600))
            // A reset removes the settings, so read them only now.
            try await alone {
                if let node = try await settings.lastNode() { try await stages.run(node.stages) }
            }
        }
    }

    private func run(_ procedure: HostProcedure) async throws -> HostResult {
        switch procedure {
        case .bootstrap(let state):
            let node = try await required(state)
            try await confirmVersion(node)
            let list =
                node.isFirst ? try node.distribution.initialize(node.specification) : try join(node)
            try await steps.run(node.administratorSteps)
            try await stages.run(node.stages, isFirst: true)
            if node.isFirst { try await steps.run(list) } else { try await joining { try await steps.run(list) } }
        case .upgradeKubernetes(let from, let to, let fromNewSlot):
            try await upgrade(from: from, to: to, fromNewSlot: fromNewSlot)
        case .undoUpgrade(let from, let to):
            let node = try await required(to)
            let plan = try node.distribution.undoUpgrade(node.specification, from: from.kubernetesVersion)
            try await steps.run(plan.steps)
            return HostResult(
                cannotBeUndone: plan.cannotBeUndone, certificates: try? await certificates.check())
        }
        return HostResult(certificates: try? await certificates.check())
    }

    private func prepareSlot(kubernetesVersion: String?) async throws {
        // The target's settings would become the host's current ones by being read.
        if let kubernetesVersion, var node = try await settings.lastNode() {
            node.specification.kubernetesVersion = kubernetesVersion
            try await stepsFromNewSlot(node.distribution).run(node.distribution.confirmVersion(node.specification))
        }
        try await ImageImport(effects: effects, logger: logger).importFromInactiveSlot()
    }

    private func upgrade(from: HostState, to: HostState, fromNewSlot: Bool) async throws {
        if fromNewSlot {
            // After a power cut, nothing else has run the boot stages of the running system.
            if let running = try await settings.node(for: from) { try await stages.run(running.stages) }
            // The gate may have been closed for weeks, in which kubelet or a user may have removed images.
            try await prepareSlot(kubernetesVersion: to.kubernetesVersion)
        }
        let node = try await required(to)
        if !fromNewSlot, to.needsVersionCheck(after: from) { try await confirmVersion(node) }
        let list = try node.distribution.upgrade(
            node.specification, from: from.kubernetesVersion,
            isFirst: try await isFirstToMove(to: to.kubernetesVersion), restartsNode: !fromNewSlot)
        try await change(
            node.specification.role, by: list, with: fromNewSlot ? stepsFromNewSlot(node.distribution) : steps)
    }

    /// - Parameter time: If given, a host whose certificates remain valid for longer does nothing: the clock of the
    ///   requester may differ.
    private func renewCertificates(of state: HostState, within time: Duration?) async throws {
        // Finish a renewal that was interrupted: the running processes may not use the new files yet.
        let isBegun = try await effects.files.exists(record.renewalMark)
        if let time, !isBegun, let check = try await certificates.check(), check.remaining > time { return }
        let node = try await required(state)
        // A control-plane host needs no credential: it has the authorities itself, and may have no API server to ask.
        let isWorker = node.specification.role == .worker
        if isWorker, node.join == nil {
            throw HostFailure(.unavailable, "the site has not provided a credential for requesting a certificate")
        }
        let material =
            isWorker ? node.join?.steps(for: node.specification.certificates, balancer: site.balancer) ?? [] : []
        let list = material + (try node.distribution.renewCertificates(node.specification))
        try await effects.files.writeDurably(record.renewalMark, [], mode: 0o600)
        try await steps.run(list)
        try await effects.files.remove(record.renewalMark)
    }

    /// Runs steps that need the cluster and may restart this host's etcd member.
    private func change(_ role: HostPool.Role, by list: [HostStep], with runner: StepRunner) async throws {
        do {
            if role == .worker { return try await runner.run(list) }
            try await etcd.whileRestartingMember(configuration.name) { try await runner.run(list) }
        } catch let failure as HostFailure where failure.kind != .cancelled {
            throw try await causesOutage(role) ? failure : judged(failure)
        }
    }

    /// Whether the host itself is the reason that its cluster does not answer: it has the only etcd member, or no
    /// network.
    private func causesOutage(_ role: HostPool.Role) async throws -> Bool {
        if role == .controlPlane, try await isOnlyMember() { return true }
        // An error from `ip` is no reason to blame the host.
        let network = try? await NetworkInterfaces(effects: effects).health(of: configuration.address)
        return network ?? .healthy != .healthy
    }

    /// Whether the host has the only etcd member, as far as it knows.
    private func isOnlyMember() async throws -> Bool { try await record.etcdMemberCount() ?? 1 <= 1 }

    private func joining(_ body: @escaping @Sendable () async throws -> Void) async throws {
        do {
            try await runTogether([body, keepSyncing])
        } catch let failure as HostFailure where failure.kind != .cancelled {
            throw try await judged(failure)
        }
    }

    /// Syncs the disk every second until it is cancelled. kubeadm does not sync what it writes, but the host gets a
    /// vote in etcd before kubeadm has finished. After a power cut, etcd may have no quorum until this host is back.
    private func keepSyncing() async throws {
        while true {
            try await effects.realTime.sleep(for: .seconds(1))
            // The next pass makes up for one that fails.
            _ = try? await effects.commands.run(Command("sync"))
        }
    }

    private func judged(_ failure: HostFailure) async throws -> HostFailure {
        failure.blamingCluster(unlessItAnswers: try await steps.conditions.holds(.apiServerReady))
    }

    private func join(_ node: NodeSettings) throws -> [HostStep] {
        guard let material = node.join else {
            throw HostFailure(.unavailable, "the bootstrap Secret does not contain join material yet")
        }
        return material.steps(for: node.specification.certificates, balancer: site.balancer)
            + (try node.distribution.join(node.specification))
    }

    private func required(_ state: HostState) async throws -> NodeSettings {
        guard let node = try await settings.node(for: state) else {
            throw HostFailure(.notFound, "this host does not have the settings of revision \(state.revision)")
        }
        return node
    }

    /// Whether no other control-plane node runs the version yet, so that this host has to upgrade what the cluster
    /// has only once. A worker upgrades only itself, and its kubelet's credential may not list nodes.
    ///
    /// A host's kubelet gets the version last, so it shows that the host's upgrade is complete. If one was interrupted
    /// before that, the next host repeats its part for the cluster, which is harmless.
    ///
    /// The only control-plane host does not ask its API server, which may not start before the upgrade has corrected
    /// kubelet's configuration.
    private func isFirstToMove(to version: String) async throws -> Bool {
        guard let administrator = try await site.administrator() else { return false }
        if try await isOnlyMember() { return true }
        let answers = HostStep("wait for the API server", .waitFor(.apiServerReady, timeout: .seconds(300)))
        try await change(.controlPlane, by: [answers], with: steps)
        return try await !administrator.list(Node.self).contains { node in
            node.labels[WellKnown.controlPlaneNode] != nil && node.name != configuration.name
                && node.kubeletVersion == "v\(version)"
        }
    }

    private func reset(isLeavingCluster: Bool) async throws {
        guard let node = try await settings.lastNode() else { return }
        // The host that initialises a cluster has its only member.
        if node.specification.role == .controlPlane, !node.isFirst {
            try await leaveEtcd(isLeavingCluster: isLeavingCluster)
        }
        try await steps.run(node.distribution.reset(node.specification))
        // Otherwise the stages of the former cluster would still run.
        try await record.removeSettings()
    }

    /// The addresses of the other hosts with an API server, and so with an etcd member.
    private func otherServers() async -> [String] {
        await site.directory.servers().map(\.host).filter { $0 != configuration.address }
    }

    /// Removes this host's etcd member before its data is wiped. A voter that is gone for good makes every later join
    /// fail, and of two members, the other one would have no quorum. `kubeadm reset` removes the member only if the
    /// host's Node exists, and ignores failures.
    private func leaveEtcd(isLeavingCluster: Bool) async throws {
        do {
            try await etcd.leave(as: configuration.name, asking: otherServers())
        } catch let failure as HostFailure {
            // Without data, the member has never voted.
            guard try await etcd.isMember(), !isLeavingCluster else {
                return logger.info("resetting without having left etcd: \(failure.message)")
            }
            // The plan repeats a cancelled step until it succeeds. After several other failures it would end the task,
            // with the host still in a system on trial.
            throw HostFailure(.cancelled, failure.message)
        }
    }
}
