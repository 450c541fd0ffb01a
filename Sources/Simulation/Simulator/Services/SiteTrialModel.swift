import CorbelAPI
import HostStateMachine

/// A host that gets good and bad name servers from revisions and from its local UI, with `SiteTrial`. Its agent may
/// crash between any two actions.
struct SiteTrialModel: ServiceModel {
    static let interval = SiteTrial.probeInterval
    static let phases = (faults: Duration.seconds(3600), calm: Duration.seconds(600))
    private static let address = "192.0.2.11", badServer = "203.0.113.66"

    private var saved = SiteRecord()
    private var trial = SiteTrial(SiteRecord(), own: SiteProperties(), address: address)
    private var files: [String: [UInt8]] = [:]
    private var actions: [SiteTrial.Action] = []
    /// The event of a task, which the agent repeats after a crash.
    private var task: SiteTrial.Event?
    private var revisions: [SiteTrial.Revision] = []
    private var hubDownUntil: Timestamp

    private var isCutOff: Bool { files.values.contains { String(repairing: $0).contains(Self.badServer) } }

    init(_ run: inout ServiceRun) { hubDownUntil = run.now }

    mutating func injectFault(_ run: inout ServiceRun) {
        if run.rng.bool(probability: 0.005) { hubDownUntil = run.end(after: .seconds(5) ... .seconds(200)) }
        if !actions.isEmpty, run.rng.bool(probability: 0.04) {
            run.log("the agent crashes")
            trial = SiteTrial(saved, own: SiteProperties(), address: Self.address)
            actions = trial.handle(.started, now: run.elapsed)
        }
        guard actions.isEmpty, task == nil, run.rng.bool(probability: 0.2) else { return }
        let server = run.rng.bool(probability: 0.3) ? Self.badServer : "192.0.2.\(50 + run.rng.next() % 4)"
        let (kind, properties) = (run.rng.fraction(), SiteProperties(json: ["nameservers": [.string(server)]]))
        if kind < 0.2 {
            run.log("a technician sets \(server)")
            actions = trial.handle(.edited(properties, isMember: true), now: run.elapsed)
        } else if kind < 0.4, let previous = revisions.first(where: { $0.name == saved.previous?.id }) {
            run.log("a task rolls back to \(previous.name)")
            task = .revised(previous, requiresHub: true)
        } else {
            run.log("a revision sets \(server)")
            let new = SiteTrial.Revision(name: "\(revisions.count)", shared: properties, own: nil, clusterNetworks: [])
            revisions.append(new)
            task = .revised(new, requiresHub: true)
        }
    }

    mutating func step(_ run: inout ServiceRun) {
        if actions.isEmpty, let task { actions = trial.handle(task, now: run.elapsed) }
        if !actions.isEmpty { perform(actions.removeFirst(), &run) }
        guard actions.isEmpty else { return }
        // A crash has ended the trial, but not the task.
        if saved.outcome.result == .applied || saved.outcome.message.contains("hub") { task = nil }
        guard task == nil else { return }
        let wanted = SiteChange(from: SiteProperties(), to: saved.confirmed.laid(over: SiteProperties())).files
        run.require(!isCutOff, "a host keeps only settings with which it reaches the hub", "it has \(saved.json)")
        run.require(
            Dictionary(uniqueKeysWithValues: wanted.map { ($0.path, $0.content) }) == files,
            "a host runs the settings that it has saved", "it has saved \(saved.json)")
    }

    private mutating func perform(_ action: SiteTrial.Action, _ run: inout ServiceRun) {
        switch action {
        case .save(let record): saved = record
        case .apply(let change), .undo(let change):
            for path in change.removedPaths { files[path] = nil }
            for file in change.files { files[file.path] = file.content }
        case .probe, .awaitConfirmation:
            let isReached = action == .awaitConfirmation || !isCutOff && hubDownUntil <= run.now
            var probe = SiteTrial.Probe(
                addresses: ["e0": [IPAddress(Self.address)].compactMap(\.self)],
                hubFailure: isReached ? nil : "no response", isMember: true)
            probe.isConfirmed = !isCutOff && run.rng.bool(probability: 0.1)
            actions += trial.handle(.probed(probe), now: run.elapsed)
        case .connect, .restartAgent: break
        }
    }

    func disorder(_ run: ServiceRun) -> String? { actions.isEmpty && task == nil ? nil : "a trial has not ended" }
}
