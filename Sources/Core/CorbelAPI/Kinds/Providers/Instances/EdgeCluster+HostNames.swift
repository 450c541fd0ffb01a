// Kubernetes identifies a kubelet by its name alone, and revokes no certificate. So no machine of a provider gets the
// name of an earlier one; see docs/decisions/providers.md.
extension EdgeCluster {
    /// The letters of the suffix of a successor's name, as in the names that Kubernetes generates.
    private static let suffixLetters = Array("bcdfghjklmnpqrstvwxz".utf8)
    private static let suffixLength = 5
    /// The key in `status.renamedHosts` of the suffix for all positions that have no entry of their own.
    private static let otherPositions = "*"

    /// Returns the place of a provisioned host in its pool, which is the name of the first host that has had it:
    /// `shop-workers-2` for `shop-workers-2` and for its successor `shop-workers-2-xkqpt`.
    public static func position(of host: String) -> String {
        let suffix = host.utf8.suffix(suffixLength + 1)
        guard suffix.first == UInt8(ascii: "-"), suffix.dropFirst().allSatisfy(suffixLetters.contains),
            suffix.count > suffixLength
        else { return host }
        return String(repairing: host.utf8.dropLast(suffix.count))
    }

    /// Returns for each provisioned host the name that its position has now.
    public func currentNames(of hosts: [String]) -> [String] {
        let renamed = self.renamedHosts
        return hosts.map(Self.position).map { position in
            let name = renamed[position] ?? renamed[Self.otherPositions].map { "\(position)-\($0)" } ?? position
            // The site reports these names, and must not be able to claim any other host with them.
            return Self.position(of: name) == position ? name : position
        }
    }

    /// Returns the host that starts a restore which names `host`: that host, or its successor at the provider.
    public func firstHost(ofRestoreOn host: String) -> String {
        controlPlanePool?.isProvisioned == true ? currentNames(of: [host])[0] : host
    }

    /// The EdgeHosts that the pools list, with their spares.
    public var listedHostKeys: [ObjectKey] {
        self.pools.flatMap { $0.hosts + $0.spares }.map { EdgeHost.key(namespace: self.namespace, name: $0) }
    }

    /// Whether the position of a provisioned host has passed to another name.
    public func isRetired(_ host: String) -> Bool { currentNames(of: [host]) != [host] }

    /// Gives the position of a provisioned host a name that no machine has had, unless the host is retired already.
    public mutating func retire(_ host: String, now: Timestamp) {
        guard !isRetired(host) else { return }
        let position = Self.position(of: host)
        self.renamedHosts[position] = "\(position)-\(newSuffix(for: host, now: now))"
    }

    /// Gives every position a name that no machine has had, also those that a pool grows into later, except for the
    /// positions of the `kept` hosts.
    public mutating func retireAllHosts(except kept: [String], now: Timestamp) {
        guard self.infrastructure != nil else { return }
        var renamed = [Self.otherPositions: newSuffix(for: Self.otherPositions, now: now)]
        for host in kept where !isRetired(host) { renamed[Self.position(of: host)] = host }
        self.renamedHosts = renamed
    }

    private func newSuffix(for host: String, now: Timestamp) -> String {
        var digest = StableHash.of("\(uid) \(host) \(now.microseconds)".utf8)
        var suffix: [UInt8] = []
        for _ in 0..<Self.suffixLength {
            let (rest, index) = digest.quotientAndRemainder(dividingBy: UInt64(Self.suffixLetters.count))
            suffix.append(Self.suffixLetters[Int(index)])
            digest = rest
        }
        return String(repairing: suffix)
    }
}
