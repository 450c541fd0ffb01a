// Kubernetes identifies a kubelet by its name alone, and revokes no certificate. So no machine of a provider gets the
// name of an earlier one; see docs/decisions/providers.md.
extension EdgeCluster {
    /// The letters of the suffix of a successor's name, as in the names that Kubernetes generates.
    private static let suffixLetters = Array("bcdfghjklmnpqrstvwxz".utf8)
    private static let suffixLength = 5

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
            // The site reports these names, and must not be able to claim any other host with them.
            renamed[position].flatMap { Self.position(of: $0) == position ? $0 : nil } ?? position
        }
    }

    /// Whether the position of a provisioned host has passed to another name.
    public func isRetired(_ host: String) -> Bool { currentNames(of: [host]) != [host] }

    /// Gives the position of a provisioned host a name that no machine has had, unless the host is retired already.
    public mutating func retire(_ host: String, now: Timestamp) {
        guard !isRetired(host) else { return }
        var digest = StableHash.of("\(uid) \(host) \(now.microseconds)".utf8)
        var suffix: [UInt8] = []
        for _ in 0..<Self.suffixLength {
            let (rest, index) = digest.quotientAndRemainder(dividingBy: UInt64(Self.suffixLetters.count))
            suffix.append(Self.suffixLetters[Int(index)])
            digest = rest
        }
        let position = Self.position(of: host)
        self.renamedHosts[position] = "\(position)-\(String(repairing: suffix))"
    }
}
