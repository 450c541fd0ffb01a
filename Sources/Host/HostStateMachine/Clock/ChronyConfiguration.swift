public import CorbelAPI

/// The configuration of a host's chronyd. Source: chrony.conf(5).
public struct ChronyConfiguration: Sendable, Hashable {
    /// The unit that runs chronyd with this configuration. An OS image without chrony does not have it.
    public static let unit = "corbel-chronyd"
    /// Besides chronyd's own, this is the only directory in `/run` that its AppArmor profile lets it read.
    public static let path = "/run/chrony-dhcp/corbel.conf"
    private static let serverLimit = 16

    /// The directives that name time sources outside the cluster.
    public var externalSources: [String] = []
    /// The other control-plane hosts.
    public var controlPlane: [IPAddress] = []
    /// The cluster's hosts.
    public var clients: [IPAddress] = []
    /// The confidence with which a control-plane host serves its own clock; `nil` on a host that serves nobody.
    public var confidence: ClockConfidence?

    public init() {}

    /// The content of the file at ``path``.
    public var text: String {
        var lines = ["# Written by corbel-agent."] + externalSources
        lines += Set(controlPlane.map { "server \($0) iburst minpoll 3 maxpoll 6" }).sorted()
        if let confidence {
            // Without `distance 0`, a follower names the leader as its source for days after it has lost it. A leader
            // that boots with a wrong clock takes that for a loop, ignores its followers, and then sets their clocks.
            lines.append("local stratum \(confidence.stratum) orphan distance 0")
            lines += Set((controlPlane + clients).map { "allow \($0)" }).sorted()
        }
        // A source may appear long after the boot, and slewing would take twelve hours for each hour of error.
        lines += ["makestep 1 -1", "rtcsync", "driftfile /var/lib/chrony/chrony.drift", "cmdport 0"]
        lines.append("confdir /etc/chrony/conf.d /etc/chrony.d")
        return lines.joined(separator: "\n") + "\n"
    }

    /// Returns the first that exist of: the configured time servers, those from DHCP, the configured fallback, and the
    /// sources of the OS image.
    ///
    /// - Parameters:
    ///   - settings: timesyncd.conf(5) followed by its drop-ins, which site properties and cloud-config write.
    ///   - networkState: The state file of systemd-networkd.
    ///   - imageConfiguration: The OS image's own `chrony.conf`.
    public static func externalSources(settings: String, networkState: String, imageConfiguration: String) -> [String] {
        let lists = [
            servers("NTP", in: settings), servers("NTP", in: networkState), servers("FallbackNTP", in: settings),
        ]
        if let names = lists.first(where: { !$0.isEmpty }) {
            return Set(names.suffix(serverLimit)).sorted().map { "server \($0) iburst" }
        }
        let lines = imageConfiguration.split(whereSeparator: \.isNewline)
        return lines.filter { line in ["pool", "server", "refclock"].contains { line.hasPrefix($0) } }.map(String.init)
    }

    /// Returns the names in all lines `key=a b`. As in systemd, an empty value clears the list.
    private static func servers(_ key: Substring, in text: String) -> [Substring] {
        var names: [Substring] = []
        for line in text.split(whereSeparator: \.isNewline) {
            let words = line.split { $0 == "=" || $0.isWhitespace }
            guard words.first == key else { continue }
            if words.count == 1 { names = [] }
            // chronyd refuses to start with a line that is too long.
            names += words.dropFirst().filter { $0.utf8.count <= 253 }
        }
        return names
    }
}
