public import CorbelAPI

extension TaskProgress {
    public var json: JSONValue {
        var stored = JournalFormat.Progress()
        stored.task = task
        stored.step = step
        stored.previous = previous
        stored.newSlot = newSlot
        stored.bootID = bootID
        stored.since = since
        stored.boots = boots
        stored.changesAgent = changesAgent
        stored.awaitsHub = awaitsHub
        stored.cause = cause
        stored.reason = reason
        stored.message = message
        stored.cannotBeUndone = cannotBeUndone
        stored.result = result
        stored.clock = clock?.stored
        return stored.json
    }

    public init?(json: JSONValue) {
        let stored = JournalFormat.Progress(json: json)
        guard let task = stored.task, let step = stored.step, let bootID = stored.bootID else { return nil }
        self.init(task: task, step: step, previous: stored.previous, newSlot: stored.newSlot, bootID: bootID)
        since = stored.since
        boots = stored.boots
        changesAgent = stored.changesAgent
        awaitsHub = stored.awaitsHub
        cause = stored.cause
        reason = stored.reason
        message = stored.message
        cannotBeUndone = stored.cannotBeUndone
        result = stored.result
        clock = stored.clock.flatMap { ValidationClock($0) }
    }
}

extension ValidationClock {
    fileprivate var stored: JournalFormat.ValidationTime {
        var stored = JournalFormat.ValidationTime()
        stored.bootID = bootID
        stored.countedTo = countedTo.wholeMilliseconds
        stored.elapsed = elapsed.wholeMilliseconds
        stored.excused = excused.wholeMilliseconds
        return stored
    }

    fileprivate init?(_ stored: JournalFormat.ValidationTime) {
        guard let bootID = stored.bootID, let countedTo = stored.countedTo, let elapsed = stored.elapsed,
            let excused = stored.excused
        else { return nil }
        self.init(bootID: bootID, uptime: .milliseconds(countedTo))
        self.elapsed = .milliseconds(elapsed)
        self.excused = .milliseconds(excused)
    }
}

extension Duration {
    var wholeMilliseconds: Int64 {
        let (seconds, attoseconds) = components
        return seconds * 1000 + attoseconds / 1_000_000_000_000_000
    }
}
