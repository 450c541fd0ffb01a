extension Script {
    /// The script in the form that users read and write.
    public var text: String {
        var lines = ["seed \(seed)", "start \(startsBare ? "bare" : "running")"]
        lines += images.map { image in
            "image \(image.version) \(image.behaviour.rawValue)" + (image.host.map { " on \($0)" } ?? "")
        }
        let timed = entries.filter { $0.situation == nil }.sorted { $0.at < $1.at }
        lines += (timed + entries.filter { $0.situation != nil }).map(Self.line)
        if end > .zero { lines.append("until \(Self.text(of: end))") }
        lines += expected.map { "expect \($0)" } + forbidden.map { "never \($0)" }
        return lines.map { $0 + "\n" }.joined()
    }

    private static func line(_ entry: Entry) -> String {
        let (time, event) = (text(of: entry.at), text(of: entry.event))
        guard let situation = entry.situation else { return "at \(time) \(event)" }
        return "\(entry.at == .zero ? "when" : "\(time) after") \(situation): \(event)"
    }

    private static func text(of event: Event) -> String {
        switch event {
        case .action(let action, let cluster): text(of: action) + (cluster.map { " in \($0)" } ?? "")
        case .fault(let fault): text(of: fault)
        case .load(let workers): "load \(workers)"
        }
    }

    private static func text(of action: UserAction) -> String {
        switch action {
        case .setVariable(let name, let value): "set \(name) \(value)"
        case .approve(let downtime): downtime ? "approve downtime" : "approve"
        case .window(let delay, let length): "window after \(text(of: delay)) for \(text(of: length))"
        case .approveRepair: "approve repair"
        case .pause: "pause"
        case .resume: "resume"
        case .abort: "abort"
        case .retry: "retry"
        case .add(let hosts, let pool): "add \(hosts.joined(separator: " ")) to \(pool)"
        case .remove(let hosts): "remove \(hosts.joined(separator: " "))"
        case .replace(let old, let new): "replace \(old) by \(new)"
        case .standBy(let hosts, let pool): "standby \(hosts.joined(separator: " ")) for \(pool)"
        case .scale(let pool, let count): "scale \(pool) to \(count)"
        case .maxUnavailable(let pool, let count): "max-unavailable \(pool) to \(count)"
        case .maintain(let host, let isInMaintenance): (isInMaintenance ? "maintain" : "unmaintain") + " \(host)"
        case .delete: "delete"
        case .create: "create"
        case .backup: "backup"
        case .restore: "restore"
        case .forceDetach: "force-detach"
        case .restoreCluster: "restore-cluster"
        case .rollOut: "roll-out"
        case .run(let name, let pods): "run \(name) by \(pods)"
        case .budget(let name, let pods): "budget \(name) by \(pods)"
        case .drift(let name, let pods): "drift \(name) by \(pods)"
        case .cordon(let host): "cordon \(host)"
        case .uncordon(let host): "uncordon \(host)"
        case .restart(let host): "restart \(host)"
        case .switchOff(let host, let length): "switch-off \(host) for \(text(of: length))"
        case .hold(let host, let length): "hold \(host) for \(text(of: length))"
        }
    }

    private static func text(of fault: Fault) -> String {
        switch fault {
        case .powerCut(let host, let off): "power-cut \(host) for \(text(of: off))"
        case .lost(let host): "lost \(host)"
        case .agentKilled(let host): "agent-killed \(host)"
        case .hubKilled(let off): "hub-killed for \(text(of: off))"
        case .linkCut(let duration, let cluster):
            "link-cut\(cluster.map { " \($0)" } ?? "") for \(text(of: duration))"
        case .intermittentLinks(let period, let duration):
            "intermittent-links by \(text(of: period)) for \(text(of: duration))"
        case .compaction: "compaction"
        case .slowWatches(let delay, let duration): "slow-watches by \(text(of: delay)) for \(text(of: duration))"
        case .lossyNetwork(let percent, let duration): "lossy-network by \(percent)% for \(text(of: duration))"
        case .registryDown(let duration): "registry-down for \(text(of: duration))"
        case .isolation(let host, let neighbour, let duration):
            "isolation \(host)\(neighbour.map { " from \($0.rawValue)" } ?? "") for \(text(of: duration))"
        case .slowDisk(let host, let factor, let duration): "slow-disk \(host) by \(factor) for \(text(of: duration))"
        case .bitRot(let host, let part): "bit-rot \(host) in \(part.rawValue)"
        case .fullDisk(let host, let duration): "full-disk \(host) for \(text(of: duration))"
        case .clockStep(let host, let step): "clock-step \(host ?? "hub") by \(text(of: step))"
        case .duplicateWatches(let duration): "duplicate-watches for \(text(of: duration))"
        case .missingImage(let image, let duration): "missing-image \(image) for \(text(of: duration))"
        case .failingSystemPod(let host, let duration): "failing-system-pod \(host) for \(text(of: duration))"
        case .expiringCertificates(let host, let duration): "expiring-certificates \(host) for \(text(of: duration))"
        case .failingStep(let step, let host, .times(let times)): "failing \(step.rawValue) on \(host) by \(times)"
        case .failingStep(let step, let host, .lasting(let duration)):
            "failing \(step.rawValue) on \(host) for \(text(of: duration))"
        }
    }

    /// Returns seconds, to the millisecond.
    private static func text(of duration: Duration) -> String {
        let total = abs(duration.milliseconds)
        let sign = duration < .zero ? "-" : ""
        let fraction = total % 1000
        if fraction == 0 { return "\(sign)\(total / 1000)s" }
        return "\(sign)\(total / 1000).\(String(1000 + fraction).dropFirst())s"
    }

    /// Reads a script up to its end or a line `---`. Empty lines and everything after a `#` are ignored.
    public init(parsing text: String) throws(ScriptError) {
        self.init(seed: 0)
        for (index, line) in text.split(separator: "\n", omittingEmptySubsequences: false).enumerated() {
            let words = line.prefix { $0 != "#" }.split(separator: " ").map(String.init)
            if words == ["---"] { return }
            guard !words.isEmpty else { continue }
            guard parse(words) else { throw ScriptError(line: index + 1, text: String(line)) }
        }
    }

    private mutating func parse(_ words: [String]) -> Bool {
        switch (words[0], words.count) {
        case ("seed", 2): return parse(seed: words[1])
        case ("start", 2):
            startsBare = words[1] == "bare"
            return startsBare || words[1] == "running"
        case ("image", 3), ("image", 5):
            guard let behaviour = ImageBehaviour(rawValue: words[2]), words.count == 3 || words[3] == "on" else {
                return false
            }
            images.append(Image(version: words[1], behaviour: behaviour, host: words.count == 5 ? words[4] : nil))
            return true
        case ("at", 3...):
            guard let at = Self.duration(words[1]), let event = Self.event(Array(words.dropFirst(2))) else {
                return false
            }
            entries.append(Entry(at: at, event: event))
            return true
        case ("when", _): return parse(trigger: words.dropFirst(), delay: .zero)
        case ("until", 2):
            guard let time = Self.duration(words[1]), time > .zero else { return false }
            end = time
            return true
        case ("expect", 2...), ("never", 2...):
            guard let situation = Situation(words.dropFirst().joined(separator: " ")) else { return false }
            if words[0] == "expect" { expected.append(situation) } else { forbidden.append(situation) }
            return true
        default:
            guard words.count > 2, words[1] == "after", let delay = Self.duration(words[0]) else { return false }
            return delay >= .zero && parse(trigger: words.dropFirst(2), delay: delay)
        }
    }

    /// Reads `b reboots: lost c`. Only the situation may contain further colons.
    private mutating func parse(trigger words: ArraySlice<String>, delay: Duration) -> Bool {
        guard let last = words.dropLast().lastIndex(where: { $0.hasSuffix(":") }),
            let situation = Situation(String(words[...last].joined(separator: " ").dropLast())),
            let event = Self.event(Array(words[(last + 1)...]))
        else { return false }
        entries.append(Entry(at: delay, event: event, situation: situation))
        return true
    }

    private mutating func parse(seed text: String) -> Bool {
        guard let number = UInt64(text) else { return false }
        seed = number
        return true
    }

    private static func event(_ words: [String]) -> Event? {
        if let fault = fault(words) { return .fault(fault) }
        if words.count == 2, words[0] == "load", let count = Int(words[1]), (0...100).contains(count) {
            return .load(workers: count)
        }
        if words.count > 2, words[words.count - 2] == "in" {
            return action(Array(words.dropLast(2))).map { .action($0, cluster: words.last) }
        }
        return action(words).map { .action($0, cluster: nil) }
    }

    private static func action(_ words: [String]) -> UserAction? {
        switch words {
        case ["approve"]: .approve(downtime: false)
        case ["approve", "downtime"]: .approve(downtime: true)
        case ["approve", "repair"]: .approveRepair
        case ["pause"]: .pause
        case ["resume"]: .resume
        case ["abort"]: .abort
        case ["retry"]: .retry
        case ["delete"]: .delete
        case ["create"]: .create
        case ["backup"]: .backup
        case ["restore"]: .restore
        case ["force-detach"]: .forceDetach
        case ["restore-cluster"]: .restoreCluster
        case ["roll-out"]: .rollOut
        default:
            words.count == 3 && words[0] == "set"
                ? .setVariable(words[1], words[2]) : poolAction(words) ?? siteAction(words) ?? window(words)
        }
    }

    /// Reads `window after 600s for 3600s`.
    private static func window(_ words: [String]) -> UserAction? {
        guard words.count == 5, words[0] == "window", let delay = value(after: "after", in: words).flatMap(duration),
            let length = value(after: "for", in: words).flatMap(duration), length >= .seconds(1800)
        else { return nil }
        return .window(after: delay, for: length)
    }

    private static func poolAction(_ words: [String]) -> UserAction? {
        let target = value(after: "to", in: words)
        switch (words[0], words.count) {
        case ("add", 4...):
            guard words[words.count - 2] == "to", let target else { return nil }
            return .add(Array(words[1..<(words.count - 2)]), pool: target)
        case ("remove", 2...): return .remove(Array(words.dropFirst()))
        case ("replace", 4): return value(after: "by", in: words).map { .replace(words[1], by: $0) }
        case ("maintain", 2): return .maintain(host: words[1], true)
        case ("unmaintain", 2): return .maintain(host: words[1], false)
        case ("standby", 4...):
            guard words[words.count - 2] == "for", let pool = words.last else { return nil }
            return .standBy(Array(words[1..<(words.count - 2)]), pool: pool)
        case ("scale", 4):
            return target.flatMap { Int($0) }.flatMap {
                (0...1000).contains($0) ? .scale(pool: words[1], to: $0) : nil
            }
        case ("max-unavailable", 4):
            return target.flatMap { Int($0) }.flatMap {
                (1...100).contains($0) ? .maxUnavailable(pool: words[1], $0) : nil
            }
        default: return nil
        }
    }

    private static func siteAction(_ words: [String]) -> UserAction? {
        let pods = value(after: "by", in: words).flatMap { Int($0) }.flatMap { (0...100).contains($0) ? $0 : nil }
        switch (words[0], words.count, pods) {
        case ("run", 4, let pods?): return .run(words[1], pods: pods)
        case ("budget", 4, let pods?): return .budget(words[1], pods: pods)
        case ("drift", 4, let pods?): return .drift(words[1], pods: pods)
        case ("cordon", 2, nil): return .cordon(host: words[1])
        case ("uncordon", 2, nil): return .uncordon(host: words[1])
        case ("restart", 2, nil): return .restart(host: words[1])
        case ("switch-off", 4, nil):
            return value(after: "for", in: words).flatMap(duration).map { .switchOff(host: words[1], for: $0) }
        case ("hold", 4, nil):
            return value(after: "for", in: words).flatMap(duration).map { .hold(host: words[1], for: $0) }
        default: return nil
        }
    }

    private static func fault(_ words: [String]) -> Fault? {
        if words[0] == "failing" { return failingStep(words) }
        let subject = words.count > 1 && words[1] != "for" && words[1] != "by" ? words[1] : nil
        let length = value(after: "for", in: words).flatMap(duration)
        let amount = value(after: "by", in: words)
        switch (words[0], subject, length) {
        case ("power-cut", let host?, let off?): return .powerCut(host: host, off: off)
        case ("lost", let host?, nil): return words.count == 2 ? .lost(host: host) : nil
        case ("agent-killed", let host?, nil): return .agentKilled(host: host)
        case ("isolation", let host?, let length?):
            let name = value(after: "from", in: words)
            let neighbour = name.flatMap(Neighbour.init)
            return name != nil && neighbour == nil ? nil : .isolation(host: host, from: neighbour, length)
        case ("slow-disk", let host?, let length?):
            return amount.flatMap { Int($0) }.flatMap {
                (1...1000).contains($0) ? .slowDisk(host: host, factor: $0, length) : nil
            }
        case ("bit-rot", let host?, nil):
            return value(after: "in", in: words).flatMap(StoredPart.init).map { .bitRot(host: host, $0) }
        case ("full-disk", let host?, let length?): return .fullDisk(host: host, length)
        case ("clock-step", let whose?, nil):
            return amount.flatMap(duration).map { .clockStep(host: whose == "hub" ? nil : whose, $0) }
        case ("hub-killed", nil, let off?): return .hubKilled(off: off)
        case ("link-cut", let cluster, let length?): return .linkCut(length, cluster: cluster)
        case ("intermittent-links", nil, let length?):
            return amount.flatMap(duration).map { .intermittentLinks(every: $0, for: length) }
        case ("registry-down", nil, let length?): return .registryDown(length)
        case ("duplicate-watches", nil, let length?): return .duplicateWatches(for: length)
        case ("slow-watches", nil, let length?):
            return amount.flatMap(duration).map { .slowWatches($0, for: length) }
        case ("lossy-network", nil, let length?):
            guard let amount, amount.hasSuffix("%"), let percent = Int(amount.dropLast()), (0...100).contains(percent)
            else { return nil }
            return .lossyNetwork(percent: percent, for: length)
        case ("missing-image", let image?, let length?): return .missingImage(image, for: length)
        case ("failing-system-pod", let host?, let length?): return .failingSystemPod(host: host, length)
        case ("expiring-certificates", let host?, let length?): return .expiringCertificates(host: host, for: length)
        case ("compaction", nil, nil): return .compaction
        default: return nil
        }
    }

    /// Reads `failing upgrade on b by 2`, or `for 300s`.
    private static func failingStep(_ words: [String]) -> Fault? {
        guard words.count == 6, words[2] == "on", let step = FallibleStep(rawValue: words[1]) else { return nil }
        if words[4] == "for" { return duration(words[5]).map { .failingStep(step, host: words[3], .lasting($0)) } }
        guard words[4] == "by", let times = Int(words[5]), (1...100).contains(times) else { return nil }
        return .failingStep(step, host: words[3], .times(times))
    }

    private static func value(after word: String, in words: [String]) -> String? {
        words.firstIndex(of: word).flatMap { $0 + 1 < words.count ? words[$0 + 1] : nil }
    }

    private static func duration(_ text: String) -> Duration? {
        guard text.hasSuffix("s"), let seconds = Double(text.dropLast()), seconds.magnitude < 1e9 else { return nil }
        return .milliseconds(Int64((seconds * 1000).rounded()))
    }
}
