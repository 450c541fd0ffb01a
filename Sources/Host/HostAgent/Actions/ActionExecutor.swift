import APIMachinery
public import CloudConfigRunner
import Components
import CorbelAPI
import Datastores
import Distributions
import Effects
import HostBackups
import HostStateMachine
import HostStorage
import HubConnection
import HubSync
import ImageFormat
import LocalHubs
import Logging
import ResourceClient
import SiteServices

/// Performs the actions of `HostStateMachine`. Every operation is idempotent, since it may be repeated after a crash.
public struct ActionExecutor: Sendable {
    let configuration: AgentConfiguration
    let effects: HostEffects
    let record: StateStore
    let images: ImageDownloader
    let settings: SettingsReader
    let site: SiteAccess
    let trials: SiteTrials
    let logger: Logger
    var localManagement: LocalManagement?
    var handover: SiteHandover?
    /// Serializes changes to the system's configuration by actions and by the hourly `reconcile` stage.
    let configurationLock = AsyncSemaphore(width: 1)
    /// The Kubernetes image that ``JoinPreparer`` has verified, and the uptime at which it did.
    let preparedImage = Observed<(digest: String, uptime: Duration)?>(nil)

    private var datastore: any Datastore {
        get async throws { try await effects.datastore(at: configuration.address) }
    }

    private var certificates: CertificateChecker { CertificateChecker(effects: effects, record: record) }

    public var stages: StageOccasions {
        StageOccasions(effects: effects, dataDirectory: configuration.dataDirectory, logger: logger)
    }

    private var steps: StepRunner { stepRunner(effects) }

    var kubernetes: KubernetesImages {
        KubernetesImages(commands: effects.commands, cacheDirectory: record.contentDirectory)
    }

    var agents: AgentImages {
        AgentImages(commands: effects.commands, downloader: images, cacheDirectory: record.contentDirectory)
    }

    /// Returns a step runner that runs the distribution's programs with `next`, which has those of the next version.
    private func stepRunner(for distribution: any KubernetesDistribution, from next: any CommandRunner) -> StepRunner {
        var routed = effects
        routed.commands = RoutedCommands(programs: distribution.programs, runner: next, others: effects.commands)
        return stepRunner(routed)
    }

    private func stepRunner(_ effects: HostEffects) -> StepRunner {
        StepRunner(
            effects: effects,
            conditions: ConditionChecker(effects: effects, site: site, address: configuration.address),
            logger: logger)
    }

    /// - Parameter isLeavingCluster: Whether the spec requests a reset. The reset then does not wait for the datastore,
    ///   which has already removed this host's member or is being deleted.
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
                try await localManagement?.backUp(beforeUpgradeTo: digest)
            case .prepareSlot(let version): try await prepareSlot(kubernetesVersion: version)
            case .downloadKubernetes(let reference, let digest, let previous):
                if !takePreparedImage(digest) {
                    try await images.download(reference, digest: digest, kind: .kubernetes, progress: progress)
                }
                // This waits for an import that `JoinPreparer` has started.
                try await exclusively { try await kubernetes.add(digest, keeping: previous) }
            case .prepareKubernetes(let digest, let version): try await prepareKubernetes(digest, version: version)
            case .selectKubernetes(let digest, let slot): try await kubernetes.select(digest, for: slot)
            case .agent(let operation): try await agents.perform(operation, progress: progress)
            case .runStages(let occasion, let state):
                try await exclusively { try await stages.run(occasion, of: settings.stages(for: state)) }
            case .setBootVariables(let write): try await effects.bootLoader.writeBlock(write.copy, write.bytes)
            case .commit(let write):
                // Before the commit, so that a crash in between cannot leave a committed OS image that still panics.
                try await steps.run([Self.disablePanics])
                try await effects.bootLoader.writeBlock(write.copy, write.bytes)
            case .confirmQuorum:
                if let blocker = try await datastore.downtimeCheck(of: configuration.name).blocker { throw blocker }
            case .reboot: try await effects.power.reboot()
            case .applyConfiguration(let state, let occasion):
                try await exclusively { try await applyConfiguration(state, at: occasion) }
            case .applySite(let id): try await trials.apply(assignment: id)
            case .restartServices(let names):
                try await exclusively { try await restart(names) }
            case .runSteps(let procedure): return try await exclusively { try await run(procedure) }
            case .removeDatastoreMember(_, configuration.name):
                try await datastore.leave(as: configuration.name, through: otherServers())
            case .removeDatastoreMember(let id, let host): try await datastore.remove(id, of: host)
            case .moveDatastoreLeader(let name): try await datastore.moveLeader(to: name, from: configuration.name)
            case .snapshotDatastore(let name, let task):
                return HostResult(snapshot: try await snapshot(name, before: task))
            case .renewCertificates(let state, let time):
                try await exclusively { try await renewCertificates(of: state, within: time) }
                return HostResult(certificates: try? await certificates.check())
            case .resetHost:
                let installed = try await datastore
                try await exclusively { try await reset(isLeavingCluster: isLeavingCluster) }
                // Not in the rollback of a bootstrap, which may be that of a restore.
                if isLeavingCluster { try await installed.removeKeptData() }
            case .resetHostForRestore(let id):
                try await datastore.keepData(id: id.filter { $0 != "/" })
                try await exclusively { try await reset(isLeavingCluster: true) }
            case .forgetSite: try await site.directory.forget()
            case .report, .scheduleTick, .cancel: preconditionFailure("the driver handles \(operation)")
            }
            return HostResult()
        }
    }

    /// Whether an image was verified a moment ago, so that the join need not read it again. A second attempt does.
    private func takePreparedImage(_ digest: String) -> Bool {
        guard let prepared = preparedImage.change({ $0.take() }) else { return false }
        return prepared.digest == digest && effects.time.uptime - prepared.uptime < .seconds(300)
    }

    /// Runs `body` when nothing else changes the configuration of the system.
    func exclusively<Value: Sendable>(_ body: () async throws -> Value) async throws -> Value {
        await configurationLock.enter()
        defer { configurationLock.leave() }
        // The state machine may have cancelled the action while it waited.
        try Task.checkCancellation()
        return try await body()
    }

    /// Disables the kernel panics that `grub.cfg` enables for a system on trial. A committed OS image must
    /// survive a disk that stalls for minutes.
    private static let disablePanics = HostStep(
        "disable kernel panics on hung tasks and lockups",
        .shell(
            "cd /proc/sys/kernel && echo 0 | tee hung_task_panic softlockup_panic hardlockup_panic",
            timeout: HostStep.commandTimeout),
        mayFail: true)

    private func restart(_ services: [String]) async throws {
        let names = services.isEmpty ? [try await effects.files.installedDistribution().nodeService] : services
        for name in names { try await effects.services.restart(name) }
    }

    private func snapshot(_ name: String, before task: String?) async throws -> SnapshotResult {
        // The first attempt's snapshot is kept without verification: its file exists only once it is complete, and
        // verification also fails if the agent stops.
        guard let task, let first = try await record.snapshot(named: name) else {
            return try await save(name)
        }
        let own = "\(name)-\(task)"
        if let saved = try await verifiedSnapshot(own) { return saved }
        return try await save(own, keeping: first)
    }

    /// Returns the status of the snapshot with the given name. One that cannot be verified counts as missing.
    private func verifiedSnapshot(_ name: String) async throws -> SnapshotResult? {
        guard let path = try await record.snapshot(named: name) else { return nil }
        return try? await datastore.snapshotStatus(at: path)
    }

    private func save(_ name: String, keeping first: String? = nil) async throws -> SnapshotResult {
        let size = try await datastore.databaseSize()
        return try await datastore.saveSnapshot(
            to: try await record.preparePath(forSnapshot: name, of: size, keeping: first))
    }

    // MARK: Distributions

    private func applyConfiguration(_ state: HostState, at occasion: ConfigurationOccasion) async throws {
        guard let node = try await settings.node(for: state, isExact: occasion != .start) else { return }
        // First, so that a rollback returns to the previous stages even if the rest fails because of the new ones.
        try await stages.propose(node.stages)
        if case .task = occasion { try await confirmEndpointIsFree(node.specification) }
        try await applySite(of: node, at: occasion)
        if let address = await trials.store.record().address, address != configuration.address {
            return try await prepareReboot(of: node, at: address)
        }
        try await kubernetes.activate(imageOf: state)
        // A new OS image must not leave FIPS mode. In agent mode, no rollback could bring it back.
        if occasion != .start, node.requiresFIPS, state.osImage != AgentMode.systemURI { try await confirmFIPSMode() }
        if occasion != .start {
            try await confirmVersion(node)
            try await stages.provideFiles(namedIn: node.specification.values, from: node.stages)
        }
        let restarts = occasion != .task(restartsNode: false)
        try await rotating(node, at: occasion) {
            if occasion == .repair { return try await repair(node) }
            let list = try node.distribution.configure(node.specification, restartsNode: restarts)
            try await change(node.specification.role, by: list, with: steps)
            try await stages.reconcile(node.stages, administratorKeys: node.administratorKeys)
        }
    }

    /// Gives the node the CAs and keys of its revision, around the steps that apply its other settings.
    private func rotating(
        _ node: NodeSettings, at occasion: ConfigurationOccasion, _ configure: () async throws -> Void = {}
    ) async throws {
        guard let plan = try await rotationPlan(of: node, isRequired: occasion != .start) else {
            return try await configure()
        }
        // A start during a task has the settings from before that task, so it only completes what was interrupted.
        if occasion == .start, try await !steps.conditions.holds(plan.isUnfinished) { return try await configure() }
        if try await steps.isDue(anyOf: plan.first) {
            // Requests on the leader's open connection hang while its datastore member restarts.
            try await handover?.handOver(stayingOutFor: .zero) {}
            try await change(node.specification.role, by: plan.first, with: steps)
        }
        try await configure()
        // The configuration is rendered again after a repair.
        if occasion == .repair, try await !steps.conditions.holds(.localAPIServerReady) { return }
        try await change(node.specification.role, by: plan.last, with: steps)
    }

    private func rotationPlan(of node: NodeSettings, isRequired: Bool) async throws -> RotationPlan? {
        let path = "\(node.distribution.joinMaterial.directory)/\(RotationKeys.file)"
        let stored = try? JSONValue(parsing: await effects.files.read(path, limit: 256 << 10))
        let point = node.caRotation
        let keys = RotationKeys.select(
            for: point, published: node.rotationKeys, stored: stored.flatMap(RotationKeys.init(json:)))
        if let keys { return try node.distribution.rotate(node.specification, to: point, with: keys) }
        guard isRequired, point.step != .complete else { return nil }
        throw HostFailure(
            .unavailable, node.credentialProblem ?? "the site's leader has not published the keys of \(point.text) yet")
    }

    /// Lets a member start at another address. The agent applies its other settings when it starts there.
    private func prepareReboot(of node: NodeSettings, at address: String) async throws {
        // A start takes no step of a rotation.
        if let plan = try await rotationPlan(of: node, isRequired: true), try await steps.isDue(anyOf: plan.first) {
            throw HostFailure(.siteFailed, "the host's address cannot change in the same update as its CAs")
        }
        var moved = node.specification
        moved.address = address
        // Requests on the leader's open connection hang while its datastore member restarts.
        try await handover?.handOver(stayingOutFor: .seconds(60)) {}
        try await steps.run(node.distribution.prepareAddress(moved))
    }

    /// The leader would not acquire a new virtual IP that another device has, and the next update removes the old one.
    private func confirmEndpointIsFree(_ node: NodeSpecification) async throws {
        let servers = await site.directory.servers().map(\.host)
        guard node.role == .controlPlane, let former = node.formerEndpointHost, former != node.endpointHost,
            IPAddress(node.endpointHost) != nil, !servers.contains(node.endpointHost)
        else { return }
        let own = HeldAddress(ownAddress: configuration.address, effects: effects, logger: logger)
        guard let conflict = await own.conflict(for: node.endpointHost, besides: servers) else { return }
        throw HostFailure(
            .siteFailed,
            "the endpoint \(node.endpointHost) is not free: \(conflict); give a load balancer by its DNS name")
    }

    private func applySite(of node: NodeSettings, at occasion: ConfigurationOccasion) async throws {
        guard var revision = node.site else { return }
        // A change of `nodeAddresses` is a task of the type Reboot, unless more changes with it.
        revision.mayChangeAddress = occasion == .task(restartsNode: false) && node.distribution.changesAddresses
        guard occasion != .start else {
            _ = try await trials.handle(.resumed(revision: revision.name))
            return
        }
        let stored = await trials.store.record()
        // Once the host has returned to its previous address, the check before its reboot cannot reach its member.
        if stored.previousAddress != nil, stored.previous?.id == revision.name,
            node.specification.role == .controlPlane,
            let blocker = try await datastore.downtimeCheck(of: configuration.name).blocker
        {
            throw blocker
        }
        let apply: @Sendable () async throws -> Void = { [trials, site, revision] in
            // While the site's link is down, a wrong proxy would pass on every host.
            try await trials.apply(revision) { await HubProbe(access: site).neighbourReachesHub() == true }
        }
        // The site's endpoint would go down with the host's network.
        guard let handover, await trials.trial().changesInterfaces(by: revision) else { return try await apply() }
        try await handover.handOver(stayingOutFor: .zero, then: apply)
    }

    /// Applies the settings without an API server. The stages come first, since they may provide what it lacks.
    private func repair(_ node: NodeSettings) async throws {
        try await stages.reconcile(node.stages, administratorKeys: node.administratorKeys)
        // With an alarm, the API server is ready but refuses the writes for which the remaining steps would wait.
        let alarm = try? await datastore.membership().alarm
        try await steps.run(node.distribution.repair(node.specification))
        guard alarm == nil, try await steps.conditions.holds(.localAPIServerReady) else { return }
        do {
            let list = try node.distribution.configure(node.specification, restartsNode: true)
            try await change(node.specification.role, by: list, with: steps)
        } catch let failure as HostFailure where failure.kind != .cancelled {
            // A rollback would take the API server down again. The configuration is rendered again after the task.
            logger.warning("cannot complete the configuration yet", metadata: ["error": "\(failure.message)"])
        }
    }

    private func confirmFIPSMode() async throws {
        if try await steps.conditions.holds(.fileContains("/proc/sys/crypto/fips_enabled", text: "1")) { return }
        throw HostFailure(
            .invalid, "spec.fips requires a kernel in FIPS mode: boot with fips=1, as after `corbel image build --fips`"
        )
    }

    private func confirmVersion(_ node: NodeSettings) async throws {
        try await steps.run(node.distribution.confirmVersion(node.specification))
    }

    /// Runs the `reconcile` stage, and reconciles users and keys, with the settings that the host last had.
    func reconcile() async throws {
        try await exclusively {
            // A reset removes the settings, so read them only now.
            let node = try await settings.lastNode()
            if node == nil, try await !stages.hasOwnUserData() { return }
            await stages.logging("the stage reconcile failed") {
                try await stages.reconcile(
                    node?.stages ?? StageDocuments(), administratorKeys: node?.administratorKeys)
            }
        }
    }

    private func run(_ procedure: HostProcedure) async throws -> HostResult {
        switch procedure {
        case .bootstrap(let state, let restore):
            if try await record.awaitsRecoveryKeyReceipt() {
                throw HostFailure(.unavailable, "the hub does not have the recovery key of the host's data yet")
            }
            // The host's own properties may have reached it together with this task.
            let session = site.hub.session.value
            if session.hostVersion != nil, let id = session.instructions?.task?.parameters.site,
                try await !record.hasSettings()
            {
                try await trials.apply(assignment: id)
            }
            let node = try await requiredSettings(state)
            if var revision = node.site {
                revision.isJoining = true
                // A site adds hosts without its hub.
                try await trials.apply(revision) { true }
            }
            if try await stages.join(node.stages) { return HostResult(needsReboot: true) }
            try await FallbackRoute(address: configuration.address, effects: effects).addIfMissing()
            if node.requiresFIPS { try await confirmFIPSMode() }
            try await kubernetes.activate(imageOf: state)
            try await confirmVersion(node)
            let list =
                node.specification.isFirst ? try node.distribution.initialize(node.specification) : try join(node)
            try await stages.reconcile(node.stages, administratorKeys: node.administratorKeys)
            if let restore {
                let prepared = try PreparedRestore(id: restore, configuration: configuration, effects: effects)
                try await steps.run(prepared.install(node.distribution, node.specification))
            } else if node.specification.isFirst {
                try await steps.run(list)
            } else {
                try await joining { try await steps.run(list) }
            }
            // The host has the keys of the leader or of a snapshot, which may be a step ahead of its revision.
            try await rotating(node, at: .task(restartsNode: true))
        case .upgradeKubernetes(let from, let to, let fromNewSlot):
            try await upgrade(from: from, to: to, fromNewSlot: fromNewSlot)
        case .undoUpgrade(let from, let to):
            let node = try await requiredSettings(to)
            // The previous kubelet returns first: it may be older than the control plane, but not newer.
            try await kubernetes.activate(imageOf: to)
            let plan = try node.distribution.undoUpgrade(node.specification, from: from.kubernetesVersion)
            try await steps.run(plan.steps)
            return HostResult(
                cannotBeUndone: await remainingChanges(after: plan), certificates: try? await certificates.check())
        }
        return HostResult(certificates: try? await certificates.check())
    }

    /// The rollback has succeeded, even if its inspection fails.
    private func remainingChanges(after plan: UndoPlan) async -> [String] {
        guard let script = plan.inspection else { return plan.cannotBeUndone }
        guard let result = try? await effects.commands.run(Command("sh", ["-c", script])), result.isSuccess else {
            return ["the host's datastore member may stay upgraded"] + plan.cannotBeUndone
        }
        let lines = String(repairing: result.output).split(separator: "\n")
        return lines.map { String($0) } + plan.cannotBeUndone
    }

    private func prepareSlot(kubernetesVersion: String?) async throws {
        if let kubernetesVersion { try await confirm(kubernetesVersion, of: effects.inactiveSlot) }
        try await ImageImport(effects: effects, logger: logger).importFromInactiveSlot()
    }

    @discardableResult
    private func prepareKubernetes(_ digest: String, version: String) async throws -> KubernetesImages.Mounted {
        let image = try await kubernetes.mount(digest)
        try await confirm(version, of: image)
        try await ImageImport(effects: effects, logger: logger).importFrom(image)
        return image
    }

    private func confirm(_ version: String, of next: any CommandRunner) async throws {
        // Reading the target's settings would make them the current ones, so only the version is replaced.
        guard var node = try await settings.lastNode() else { return }
        node.specification.kubernetesVersion = version
        let runner = stepRunner(for: node.distribution, from: next)
        try await runner.run(node.distribution.confirmVersion(node.specification))
    }

    /// Returns the programs of an upgrade's target; `nil` if they are the active ones. Imports their container images
    /// again, which kubelet or a user may have removed while the gate was closed.
    private func nextPrograms(from: HostState, to: HostState, fromNewSlot: Bool) async throws -> (any CommandRunner)? {
        if let digest = to.kubernetesDigest, digest != from.kubernetesDigest {
            return try await prepareKubernetes(digest, version: to.kubernetesVersion)
        }
        guard fromNewSlot else { return nil }
        try await prepareSlot(kubernetesVersion: to.kubernetesVersion)
        return effects.inactiveSlot
    }

    private func upgrade(from: HostState, to: HostState, fromNewSlot: Bool) async throws {
        let next = try await nextPrograms(from: from, to: to, fromNewSlot: fromNewSlot)
        let node = try await requiredSettings(to)
        if next == nil, to.needsVersionCheck(after: from) { try await confirmVersion(node) }
        try await stages.provideFiles(namedIn: node.specification.values, from: node.stages)
        let list = try node.distribution.upgrade(
            node.specification, from: from.kubernetesVersion,
            isFirst: try await isFirstToUpgrade(to: to.kubernetesVersion), restartsNode: next == nil)
        let runner = next.map { stepRunner(for: node.distribution, from: $0) } ?? steps
        try await change(node.specification.role, by: list, with: runner)
    }

    /// - Parameter time: If set, nothing is renewed while all certificates remain valid for longer. The controller's
    ///   clock may differ from the host's.
    private func renewCertificates(of state: HostState, within time: Duration?) async throws {
        // Finish a renewal that was interrupted: the running processes may not use the new files yet.
        let wasInterrupted = try await effects.files.exists(record.renewalMarker)
        if let time, !wasInterrupted, let check = try await certificates.check(), check.remaining > time { return }
        let node = try await requiredSettings(state)
        // A control-plane host needs no credential: it has the CAs itself, and its API server may be down.
        let isWorker = node.specification.role == .worker
        if isWorker, node.join == nil {
            throw HostFailure(.unavailable, "the site has not provided a credential for requesting a certificate")
        }
        let material =
            isWorker
            ? node.join?.steps(for: node.distribution.joinMaterial, host: configuration.name, balancer: site.balancer)
                ?? [] : []
        // The marker names the damaged certificates, since their repair starts by removing them.
        let all = node.distribution.certificates(node.specification.role)
        let noted = String(repairing: (try? await effects.files.read(record.renewalMarker, limit: 4096)) ?? [])
        let found = try await certificates.damaged(among: all, of: node.distribution).map(\.name)
        let damaged = all.filter { found.contains($0.name) || noted.split(separator: " ").contains($0.name[...]) }
        let repairs = damaged.flatMap { node.distribution.regenerate($0) ?? [] }
        let list = material + repairs + (try node.distribution.renewCertificates(node.specification))
        let names = damaged.map(\.name).joined(separator: " ")
        try await effects.files.writeDurably(record.renewalMarker, Array(names.utf8), mode: 0o600)
        try await steps.run(list)
        try await effects.files.remove(record.renewalMarker)
    }

    /// Runs steps that need the cluster and may restart this host's datastore member.
    private func change(_ role: HostPool.Role, by list: [HostStep], with runner: StepRunner) async throws {
        do {
            if role == .worker { return try await runner.run(list) }
            try await datastore.whileRestartingMember(configuration.name) { try await runner.run(list) }
        } catch let failure as HostFailure where failure.kind != .cancelled {
            throw try await causesOutage(role) ? failure : attributed(failure)
        }
    }

    /// Whether the host itself is the reason that its cluster is unavailable: it has the only datastore member, or no
    /// network.
    private func causesOutage(_ role: HostPool.Role) async throws -> Bool {
        if role == .controlPlane, try await isOnlyMember() { return true }
        // An error from `ip` is no reason to blame the host.
        let network = try? await NetworkInterfaces(effects: effects).health(of: configuration.address)
        return network ?? .healthy != .healthy
    }

    /// Whether the host has the only datastore member, as far as it knows.
    private func isOnlyMember() async throws -> Bool { try await record.datastoreMemberCount() ?? 1 <= 1 }

    private func joining(_ body: @escaping @Sendable () async throws -> Void) async throws {
        do {
            try await runTogether([body, keepSyncing])
        } catch let failure as HostFailure where failure.kind != .cancelled {
            throw try await attributed(failure)
        }
    }

    /// Syncs the disk every second until it is cancelled. A distribution may not sync what it writes, and the host gets
    /// its vote before the join has finished. After a power cut, the datastore may have no quorum without this host.
    private func keepSyncing() async throws {
        while true {
            try await effects.time.sleep(for: .seconds(1))
            // A failed sync is retried a second later.
            _ = try? await effects.commands.run(Command("sync"))
        }
    }

    private func attributed(_ failure: HostFailure) async throws -> HostFailure {
        failure.attributed(isClusterAvailable: try await steps.conditions.holds(.apiServerReady))
    }

    private func join(_ node: NodeSettings) throws -> [HostStep] {
        guard let material = node.join, material.admits(configuration.name) else {
            throw HostFailure(
                .unavailable, node.credentialProblem ?? "the bootstrap Secret does not contain join material yet")
        }
        return material.steps(for: node.distribution.joinMaterial, host: configuration.name, balancer: site.balancer)
            + (try node.distribution.join(node.specification))
    }

    private func requiredSettings(_ state: HostState) async throws -> NodeSettings {
        guard let node = try await settings.node(for: state) else {
            throw HostFailure(.notFound, "the settings of revision \(state.revision) are not available")
        }
        return node
    }

    /// Whether no other control-plane node runs `version` yet, so that this host must also upgrade the cluster-wide
    /// components. Always false on a worker, whose credential may not list nodes.
    ///
    /// kubelet is upgraded last, so its version marks a completed upgrade. After an interrupted one, the next host
    /// repeats the cluster-wide part, which is harmless.
    ///
    /// The only control-plane host does not query its API server, which may not start before the upgrade has corrected
    /// kubelet's configuration.
    private func isFirstToUpgrade(to version: String) async throws -> Bool {
        guard let administrator = try await site.administrator() else { return false }
        if try await isOnlyMember() { return true }
        let wait = HostStep("wait for the API server", .waitFor(.apiServerReady, timeout: .seconds(300)))
        try await change(.controlPlane, by: [wait], with: steps)
        return try await !administrator.list(Node.self).contains { node in
            node.labels[WellKnown.controlPlaneNode] != nil && node.name != configuration.name
                && node.kubeletVersion == "v\(version)"
                && !node.taints.contains { $0.key == Kubeadm.witnessTaintKey }
        }
    }

    private func reset(isLeavingCluster: Bool) async throws {
        guard let node = try await settings.lastNode() else { return try await stages.forgetCluster() }
        try await stages.reset(node.stages) {
            // The host that initializes a cluster has its only member.
            if node.specification.role == .controlPlane, !node.specification.isFirst {
                try await leaveDatastore(isLeavingCluster: isLeavingCluster)
            }
            try await steps.run(node.distribution.reset(node.specification))
        }
        // Otherwise the stages of the former cluster would still run.
        try await record.end(.kubernetes)
    }

    /// The addresses of the other hosts with an API server, and so with a datastore member.
    private func otherServers() async -> [String] {
        await site.directory.servers().map(\.host).filter { $0 != configuration.address }
    }

    /// Removes this host's datastore member before its data is wiped. A dead voter makes every later join fail, and
    /// costs a cluster of two its quorum. The distribution's reset may skip the removal, or ignore its failure.
    private func leaveDatastore(isLeavingCluster: Bool) async throws {
        do {
            try await datastore.leave(as: configuration.name, through: otherServers())
        } catch let failure as HostFailure {
            // Without data, the member has never voted.
            guard try await datastore.isMember(), !isLeavingCluster else {
                return logger.info("resetting without leaving the datastore", metadata: ["error": "\(failure.message)"])
            }
            // The state machine retries a `cancelled` step forever. Any other failure would eventually end the task
            // while the system is still on trial.
            throw HostFailure(.cancelled, failure.message)
        }
    }
}
