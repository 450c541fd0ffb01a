import CorbelAPI

extension HostStateMachine {
    /// The purpose of a batch, which determines what its outcome means.
    enum Purpose: Sendable, Hashable {
        /// Journal writes only.
        case record
        /// The effect of the current step.
        case step
        case commit
        /// A step of the trial of an agent.
        case agent
        /// A write of boot variables outside any step: repairing a copy, or restoring the tries of a slot on trial.
        case bootVariables
        /// Restoring the tries of a good slot. This does not affect the retries of the current step.
        case tries
        /// Rendering the configuration after the agent has started.
        case configuration
        /// A certificate renewal on the host's own initiative.
        case certificates
    }

    /// The effects that result from one decision.
    struct Effects: Sendable {
        var purpose: Purpose
        var operations: [HostAction.Operation]
    }

    /// The actions in flight.
    struct Batch: Sendable {
        var purpose: Purpose
        var actions: [HostAction]
        /// The number of outbox entries that a rewritten journal already contains.
        var covered: Int
        /// The report before this batch, which is current again if the batch's journal write fails.
        var reportBefore: HostReport?

        var lastID: HostAction.ID? { actions.last?.id }
    }

    /// Journal entries that are not known to be durable, and the state of the file.
    struct JournalWriter: Sendable {
        var outbox: [JournalEntry] = []
        /// Whether the whole file must be rewritten, because it is damaged or too long, or because an append failed
        /// halfway.
        var mustRewrite = false
        /// The number of entries in the file, not counting those from a compaction since the agent started.
        var appended = 0
        /// The number of consecutive failed writes.
        var failures = 0

        var needsCompaction: Bool { appended > HostJournal.compactionLimit }
    }

    /// The state of a retry with backoff.
    struct Retry: Sendable {
        var attempts = 0
        /// The attempts that `confirmQuorum` blocked. They changed nothing, and do not count as failures.
        var blockedAttempts = 0
        var failures: Int { attempts - blockedAttempts }
        /// Whether `confirmQuorum` blocked the last attempt.
        var isBlockedByQuorum = false
        var until: Duration?
        /// When the first attempt failed, in uptime.
        var since: Duration?
        /// Why the last attempt failed.
        var message = ""

        func isWaiting(at uptime: Duration) -> Bool { until.map { uptime < $0 } ?? false }
    }

    mutating func persist(_ entry: JournalEntry) {
        record.apply(entry)
        // A rewrite is generated from the record, which already has the entry, unless a batch is in flight.
        if !journal.mustRewrite || batch != nil { journal.outbox.append(entry) }
    }

    /// Turns effects into actions. Journal writes come first, so that an entry is durable before the action that it
    /// describes starts.
    mutating func emit(_ effects: Effects?, _ cancellations: [HostAction.Operation]) -> [HostAction] {
        var actions = cancellations.map { number($0) }
        if batch == nil, !retry.isWaiting(at: moment.uptime) {
            actions += startBatch(effects)
        }
        if batch == nil, let report = changedReport() {
            lastReport = report
            actions.append(number(.report(report)))
        }
        if batch != nil, let report = progressReport() { actions.append(number(.report(report))) }
        if let wake = nextWake(), wake != scheduled {
            scheduled = wake
            actions.append(number(.scheduleTick(at: wake)))
        }
        return actions
    }

    private mutating func startBatch(_ effects: Effects?) -> [HostAction] {
        let operations = journalOperations(before: effects) + (effects?.operations ?? [])
        guard !operations.isEmpty else { return [] }
        let numbered = operations.map { number($0) }
        batch = Batch(
            purpose: effects?.purpose ?? .record, actions: numbered, covered: journal.outbox.count,
            reportBefore: lastReport)
        return withReport(numbered)
    }

    private func journalOperations(before effects: Effects?) -> [HostAction.Operation] {
        // A host that returns to the committed slot does not wait for a journal that cannot be written, since the
        // boot variables record the failure as well.
        let isDispensable = journal.failures > 0 && record.current?.step == .returning && effects != nil
        if isDispensable { return [] }
        if journal.mustRewrite { return [.rewriteJournal(record.entries)] }
        return journal.outbox.map(HostAction.Operation.writeJournal)
    }

    /// Inserts the report after the journal writes and before the effects: it describes durable state, and is sent
    /// before a reboot.
    private mutating func withReport(_ numbered: [HostAction]) -> [HostAction] {
        guard let report = changedReport() else { return numbered }
        lastReport = report
        let index = numbered.firstIndex { !$0.isJournal } ?? numbered.count
        return numbered[..<index] + [number(.report(report))] + numbered[index...]
    }

    private mutating func number(_ operation: HostAction.Operation) -> HostAction {
        defer { nextID += 1 }
        return HostAction(id: nextID, operation: operation)
    }

    mutating func backOff(attempt: Int) {
        let delay = configuration.firstBackoff.doubled(attempt - 1, upTo: configuration.longestBackoff)
        retry.until = moment.uptime + delay
    }
}

extension HostAction {
    var isJournal: Bool {
        switch operation {
        case .writeJournal, .rewriteJournal: true
        default: false
        }
    }
}
