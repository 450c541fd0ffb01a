public import CorbelAPI

/// A time source that responds to chronyd.
public struct ChronySource: Sendable, Hashable {
    /// `nil` for a reference clock.
    public let address: IPAddress?
    public let stratum: Int
    /// How far the host's clock is ahead of the source's.
    public let offset: Duration
    /// Whether the host's clock follows this source.
    public let isSelected: Bool

    /// Reads the output of `chronyc -c sources`, such as `^,*,192.0.2.11,11,6,377,23,-0.000012,-0.000015,0.0002`.
    public static func reachable(in output: String) -> [ChronySource] {
        output.split(separator: "\n").compactMap { line in
            let fields = line.split(separator: ",", omittingEmptySubsequences: false)
            guard fields.count >= 10, fields[5] != "0", let stratum = Int(fields[3]),
                let offset = Double(fields[7]), abs(offset) <= Double(ClockStatus.offsetLimit)
            else { return nil }
            return ChronySource(
                address: IPAddress(String(fields[2])), stratum: stratum, offset: .seconds(offset),
                isSelected: fields[1] == "*")
        }
    }
}
