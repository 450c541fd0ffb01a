import APIMachinery
import Components
public import CorbelAPI
import Distributions
import Effects
public import HostStorage
import Logging
import ResourceClient
import SiteServices

/// Takes the host through the shutdown of its site, and switches it off.
///
/// It starts each stage when the site does, or at that stage's latest time. So no failure of the API server, of the
/// leader or of a step keeps the host on past the timeout.
struct ShutdownController: Component {
    let name = "site shutdown"
    let deadline = PassDeadline.longWork
    /// `corbel-agent shutdown` leaves its request in a file.
    let interval: Duration? = .seconds(2)

    let hostName: String
    let bootID: String
    let effects: HostEffects
    let record: StateStore
    let link: MachineLink
    /// Returns a client with the kubelet's credentials.
    let node: @Sendable () async throws -> (any ResourceClient)?
    let logger: Logger

    var inputs: [Input] { [Input(link.observed) { $0?.shutdown }] }
    private var time: any TimeSource { effects.time }

    func reconcile() async throws {
        let own = try? await record.read(SiteShutdown.self)
        let known = [own, link.observed.value?.shutdown].compactMap(\.self).filter(applies)
        guard var shutdown = known.first else { return }
        shutdown.stage = .snapshot
        logger.notice("shutting down with the site", metadata: ["timeout": "\(shutdown.timeout.goNotation)"])
        let progress = Observed(shutdown)
        try await runTogether([{ try await stopContainers(progress) }, { try await keepReporting(progress) }])
        logger.notice("switching off")
        try await effects.power.powerOff()
        await Signal().wait()
    }

    /// A host that has booted since the request has its power back, and stays up.
    private func applies(_ shutdown: SiteShutdown) -> Bool {
        shutdown.bootID == bootID && shutdown.isUnderWay(at: time.now) && time.now - shutdown.startedAt <= time.uptime
    }

    private func stopContainers(_ progress: Observed<SiteShutdown>) async throws {
        let shutdown = progress.value
        let stopper = ContainerStopper(commands: effects.commands, time: time)
        // The clock may be set meanwhile, or be behind that of the host that has made the request.
        let start = time.uptime - max(time.now - shutdown.startedAt, .zero)
        func remaining(until stage: SiteShutdown.Stage) -> Duration {
            max(start + (shutdown.latestStart(of: stage) - shutdown.startedAt) - time.uptime, .zero)
        }
        try await attempt("set the deadline", within: .seconds(5)) { [limit = remaining(until: .starting)] in
            let result = try await effects.commands.run(Self.forcedPowerOff(after: limit))
            guard result.isSuccess else { throw EffectError(.ioError, "systemd-run: \(result.failureReason)") }
        }
        let steps: [(stage: SiteShutdown.Stage, next: SiteShutdown.Stage)] = [
            (.applications, .storage), (.storage, .controlPlane), (.controlPlane, .starting),
        ]
        for (stage, next) in steps {
            try await attempt("wait for the stage \(stage.rawValue)", within: remaining(until: stage)) {
                await link.observed.wait { $0?.shutdown.map { applies($0) && $0.stage >= stage } ?? false }
                // The other hosts need the API server to learn of the last stage.
                if stage == .controlPlane { try await time.sleep(for: .seconds(5)) }
            }
            // Half of the last stage is left to systemd.
            let limit = remaining(until: next) / (stage == .controlPlane ? 2 : 1)
            try await attempt("finish the stage \(stage.rawValue)", within: limit) {
                let end = time.uptime + limit * 0.85
                // It would start the containers again.
                try await effects.services.stop(effects.files.installedDistribution().nodeService)
                let all = try await stopper.containers()
                // An API server without etcd uses up any grace period.
                let grace = stage == .controlPlane ? min(end - time.uptime, .seconds(10)) : end - time.uptime
                var due = all.filter { !$0.isSandbox && $0.stage(among: all) <= stage }
                // Storage that has a volume itself, such as an NFS server, stops before the storage below it.
                let stacked = stage == .storage ? due.filter { $0.usesVolume(among: all) } : []
                if !stacked.isEmpty {
                    try await stopper.stop(stacked, within: grace / 2)
                    try await stopper.unmountVolumes()
                    due.removeAll(where: stacked.contains)
                }
                try await stopper.stop(due, within: min(grace, end - time.uptime))
                if stage == .applications { try await stopper.unmountVolumes() }
            }
            logger.notice("finished a stage of the shutdown", metadata: ["stage": "\(stage.rawValue)"])
            if next != .starting { progress.change { $0.stage = next } }
        }
    }

    /// Sets a timer that outlasts the agent, and also ends a shutdown of systemd that hangs on a volume.
    private static func forcedPowerOff(after delay: Duration) -> Command {
        Command(
            "systemd-run",
            [
                "--on-active=\(max(delay.components.seconds - 3, 1))", "--timer-property=AccuracySec=1s",
                "--timer-property=DefaultDependencies=no", "--property=DefaultDependencies=no",
                "sh", "-c", "sync & sleep 3; poweroff --force --no-sync",
            ])
    }

    /// Repeats a step until it succeeds, or `limit` has passed.
    private func attempt(
        _ goal: String, within limit: Duration, _ step: @escaping @Sendable () async throws -> Void
    ) async throws {
        let timeout: @Sendable () async throws -> Void = {
            try await time.sleep(for: limit)
            logger.warning("a step of the shutdown has timed out", metadata: ["step": "\(goal)"])
        }
        let repeated: @Sendable () async throws -> Void = {
            while true {
                do {
                    return try await step()
                } catch {
                    try await time.sleep(for: .seconds(2))
                    logger.warning(
                        "repeating a step of the shutdown", metadata: ["step": "\(goal)", "error": "\(error)"])
                }
            }
        }
        try await runTogether([repeated, timeout])
        try Task.checkCancellation()
    }

    /// Also renews the stopped kubelet's Lease. Kubernetes would otherwise take the node for dead, and remove its
    /// storage and DNS pods from their Services while applications still need them.
    private func keepReporting(_ progress: Observed<SiteShutdown>) async throws {
        let lease = Lease.key(namespace: "kube-node-lease", name: hostName)
        while true {
            do {
                if link.observed.value?.shutdownStatus != progress.value { try await link.publish(progress.value) }
                var renewed = Lease(json: [:])
                renewed.renewTime = time.now
                _ = try await node()?.patch(
                    lease, .merge, renewed.json, subresource: nil, WriteOptions(fieldManager: "corbel-agent"))
            } catch {
                logger.info("cannot report on the shutdown", metadata: ["error": "\(error)"])
            }
            try await time.sleep(for: .seconds(2))
        }
    }
}

extension StateStore {
    /// Leaves the request for a shutdown of the site to the agent, unless one is under way.
    ///
    /// - Throws: `conflict` if the host is not a member of a cluster, or a slower shutdown is under way.
    public func request(_ shutdown: SiteShutdown, endingBoot bootID: String) async throws {
        guard try await hasSettings() else { throw StatusError(.conflict, "this host is not a member of a cluster") }
        if let last = try? await read(SiteShutdown.self), last.bootID == bootID, last.isUnderWay(at: shutdown.startedAt)
        {
            let end = last.latestStart(of: .starting)
            guard end > shutdown.latestStart(of: .starting) else { return }
            throw StatusError(.conflict, "another shutdown is under way, and may last until \(end.rfc3339)")
        }
        var request = shutdown
        request.bootID = bootID
        try await write(request)
    }
}
