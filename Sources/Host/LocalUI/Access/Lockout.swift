import CorbelAPI

/// Limits the guessing of passwords, for each user name and for each address. Times are the host's uptime.
struct Lockout {
    /// How long failures count after the last one.
    static let period = Duration.seconds(600)
    private static let (userLimit, sourceLimit, capacity) = (5, 20, 4096)

    private var failures: [String: (count: Int, last: Duration)] = [:]

    /// Counts an attempt as failed before it is checked, so that parallel ones gain nothing. Returns `false` if it must
    /// not be checked. A full table refuses new keys, since evicting one would lift its lockout.
    mutating func admit(_ user: String, from source: String, now: Duration) -> Bool {
        failures = failures.filter { now - $0.value.last < Self.period }
        let limits = [(Self.key(of: user), Self.userLimit), (source, Self.sourceLimit)]
        for (key, limit) in limits {
            let count = failures[key]?.count ?? (failures.count < Self.capacity ? 0 : limit)
            if count >= limit { return false }
        }
        for (key, _) in limits { failures[key] = ((failures[key]?.count ?? 0) + 1, now) }
        return true
    }

    mutating func recordSuccess(of user: String, from source: String) {
        failures[Self.key(of: user)] = nil
        failures[source]?.count -= 1
    }

    private static func key(of user: String) -> String {
        "user " + String(repairing: user.utf8.prefix(33))
    }
}
