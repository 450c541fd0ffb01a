import CorbelAPI

/// Brings an AlertLog up to date, and adds a notification for each change that receivers have to know.
struct AlertRecorder {
    private(set) var log: AlertLog
    /// When an alert fires or is resolved if nothing else changes.
    private(set) var deadlines: [Timestamp] = []
    private let now: Timestamp

    init(_ log: AlertLog, now: Timestamp) {
        self.log = log
        self.now = now
    }

    // MARK: Alerts

    mutating func record(_ problems: ClusterProblems, _ policy: HealthPolicy) {
        if let deadline = problems.nextDeadline { deadlines.append(deadline) }
        let known = log.alerts
        var alerts: [ClusterAlert] = []
        for name in Set(known.map { $0.name }).union(problems.found.keys).sorted() {
            var alert = known.first { $0.name == name } ?? ClusterAlert { $0.name = name }
            let settings = policy.overrides.first { $0.name == name }
            if settings?.isDisabled == true {
                resolve(alert)
            } else if let problem = problems.found[name] {
                raise(&alert, for: problem, after: settings?.alertAfter ?? policy.alertAfter)
                alerts.append(alert)
            } else if problems.isGone(name) {
                if let kept = clear(alert, after: policy.resolveAfter) { alerts.append(kept) }
            } else if alert.isFiring {
                alert.goneSince = nil
                alerts.append(alert)
            }
        }
        store(alerts)
    }

    /// Keeps the one alert of a project's log, and announces it again for each vulnerability that is new.
    ///
    /// - Parameter vulnerabilities: The clusters that have each critical vulnerability with a fix.
    mutating func record(vulnerabilities: [String: Set<String>]) {
        let names = Array(vulnerabilities.keys.sorted(by: >).prefix(1000))
        let new = Set(names).subtracting(log.vulnerabilities).sorted(by: >)
        log.vulnerabilities = names
        guard !names.isEmpty else { return resolveAll() }
        var alert = log.alerts.first ?? ClusterAlert { $0.name = "CriticalVulnerability" }
        guard !new.isEmpty || !alert.isFiring else { return }
        let count = Set(vulnerabilities.values.joined()).count
        let listed = (new + names.filter { !new.contains($0) }).prefix(10).joined(separator: ", ")
        alert.severity = .critical
        alert.since = alert.since ?? now
        alert.message =
            ("\(count) \(count == 1 ? "cluster has" : "clusters have") critical vulnerabilities with a fix: \(listed)"
            + (names.count > 10 ? " and \(names.count - 10) more" : "")).asNotificationText
        alert.notification = append(ClusterNotification(.firing, alert))
        store([alert])
    }

    mutating func resolveAll() {
        for alert in log.alerts { resolve(alert) }
        store([])
    }

    private mutating func store(_ alerts: [ClusterAlert]) {
        log.alerts = alerts
        log.firingCount = alerts.count { $0.isFiring }
    }

    private mutating func raise(
        _ alert: inout ClusterAlert, for problem: ClusterProblems.Problem, after delay: Duration
    ) {
        let since = alert.since ?? now
        alert.since = since
        alert.goneSince = nil
        alert.message = problem.message
        let escalates = alert.isFiring && alert.severity == .warning && problem.severity == .critical
        guard escalates || !alert.isFiring else { return }
        alert.severity = problem.severity
        guard escalates || hasPassed(since + delay) else { return }
        var notification = ClusterNotification(.firing, alert)
        notification.isEscalation = escalates
        alert.notification = append(notification)
    }

    /// Returns the alert until its problem has been gone for long enough. A container that keeps crashing also runs
    /// at times, which must neither resolve its alert nor restart the wait for it.
    private mutating func clear(_ alert: ClusterAlert, after delay: Duration) -> ClusterAlert? {
        var kept = alert
        let goneSince = alert.goneSince ?? now
        kept.goneSince = goneSince
        guard hasPassed(goneSince + delay) else { return kept }
        resolve(alert)
        return nil
    }

    private mutating func resolve(_ alert: ClusterAlert) {
        if alert.isFiring { append(ClusterNotification(.resolved, alert)) }
    }

    private mutating func hasPassed(_ deadline: Timestamp) -> Bool {
        if deadline > now { deadlines.append(deadline) }
        return deadline <= now
    }

    // MARK: Updates

    /// Announces the updates whose phase or attempt is new, and forgets those that are no longer open. Likewise
    /// for the fleet rollouts that have stopped.
    mutating func record(_ updates: [ClusterUpdate], open: [String], stopped: [FleetRollout]) {
        var announced: [String: String] = [:]
        for update in updates {
            let mark = "\(update.phase.rawValue)/\(update.attempt)"
            let needsNobody = update.phase == .pendingApproval && update.isApproved
            if log.announcedUpdates[update.name] != mark, !needsNobody { append(ClusterNotification(about: update)) }
            if !update.isFinal || open.contains(update.name) { announced[update.name] = mark }
        }
        for rollout in stopped {
            let key = "fleetrollout/\(rollout.name)"
            announced[key] = rollout.phase.rawValue
            if log.announcedUpdates[key] != announced[key] { append(ClusterNotification(about: rollout)) }
        }
        log.announcedUpdates = announced
    }

    /// Announces each quarantine once in a project's log.
    mutating func record(_ quarantines: [ImageQuarantine]) {
        var announced: [String: String] = [:]
        for quarantine in quarantines {
            let key = "imagequarantine/\(quarantine.name)"
            announced[key] = quarantine.uid
            if log.announcedUpdates[key] != quarantine.uid { append(ClusterNotification(about: quarantine)) }
        }
        log.announcedUpdates = announced
    }

    @discardableResult
    private mutating func append(_ draft: ClusterNotification) -> ClusterNotification {
        var notification = draft
        notification.sequence = (log.notifications.last?.sequence ?? 0) + 1
        notification.time = now
        log.notifications = Array((log.notifications + [notification]).suffix(AlertLog.capacity))
        return notification
    }
}

extension ClusterNotification {
    fileprivate init(_ state: State, _ alert: ClusterAlert) {
        self.init(json: [:])
        self.state = state
        self.name = alert.name
        self.severity = alert.severity
        self.message = alert.message
        self.since = alert.since
    }

    fileprivate init(about rollout: FleetRollout) {
        self.init(json: [:])
        self.state = .event
        self.name = "FleetRollout\(rollout.phase.rawValue)"
        self.severity = rollout.phase == .halted ? .warning : .info
        let cause = rollout.waits.first?.message ?? "no reason was reported"
        self.message = "the fleet rollout \(rollout.name) starts no further updates: \(cause)".asNotificationText
    }

    fileprivate init(about quarantine: ImageQuarantine) {
        self.init(json: [:])
        self.state = .event
        self.name = "ImageQuarantined"
        self.severity = .warning
        self.message = "the OS image \(quarantine.image) is quarantined: \(quarantine.reason)".asNotificationText
    }

    fileprivate init(about update: ClusterUpdate) {
        let event =
            switch update.phase {
            case .pendingApproval: "awaits approval"
            case .progressing: "is rolling out"
            case .paused: "has paused"
            case .halted: "has halted: \(update.condition(.halted)?.message ?? "no reason was reported")"
            case .aborted: "was aborted"
            case .completed: "has completed"
            case .superseded: "was superseded"
            }
        self.init(json: [:])
        self.state = .event
        self.name = "Update\(update.phase.rawValue)"
        self.severity = update.phase == .halted ? .warning : .info
        self.message = "the update \(update.citation) \(event)".asNotificationText
        self.updateName = update.name
    }
}
