public import CorbelAPI

/// A count or a percentage of a total (Kubernetes' `intstr.IntOrString`).
public enum IntOrPercent: Sendable, Hashable {
    public enum Rounding: Sendable { case up, down }

    case count(Int)
    case percent(Int)

    /// Parses `3` or `"25%"`. Returns `nil` for anything else.
    public init?(_ json: JSONValue?) {
        if let count = json?.intValue, count >= 0 {
            self = .count(count)
        } else if let text = json?.stringValue, text.hasSuffix("%"), let percent = Int32(text.dropLast()), percent >= 0
        {
            self = .percent(Int(percent))
        } else {
            return nil
        }
    }

    public func value(of total: Int, rounding: Rounding) -> Int {
        switch self {
        case .count(let count): count
        case .percent(let percent): (total * percent + (rounding == .up ? 99 : 0)) / 100
        }
    }
}
