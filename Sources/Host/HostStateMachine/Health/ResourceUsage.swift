/// The usage of a host's CPU, memory and disk, as its agent reports it.
///
/// Every change is written to the cluster's etcd and wakes reconcilers. So hosts report an average in coarse steps, and
/// a value that moves around the border between two steps changes nothing.
public struct ResourceUsage: Sendable {
    /// The number of readings in an average. A short peak hardly changes it.
    private static let period = 5
    /// The size of a step in per cent. The thresholds of a cluster's health are multiples of it.
    private static let step = 10
    /// How far an average has to fall below the reported step to change it, in per cent.
    private static let tolerance = 5

    private var readings: [String: [Int]] = [:]
    /// The usage in per cent, by resource. A resource is missing until it has been read often enough.
    public private(set) var reported: [String: Int] = [:]

    public init() {}

    /// Accepts the next readings, in per cent by resource. A resource that could not be read keeps its reported value.
    public mutating func take(_ percentages: [String: Int]) {
        for (resource, percent) in percentages {
            let recent = Array((readings[resource, default: []] + [percent]).suffix(Self.period))
            readings[resource] = recent
            guard recent.count == Self.period else { continue }
            let average = recent.reduce(0, +) / Self.period
            if let last = reported[resource], average >= last - Self.tolerance, average < last + Self.step { continue }
            reported[resource] = average / Self.step * Self.step
        }
    }
}
