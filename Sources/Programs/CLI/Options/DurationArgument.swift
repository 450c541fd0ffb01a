import ArgumentParser
import CorbelAPI

/// A duration in Go's notation: `90s`, `5m`, `1h30m`, `7d`.
struct DurationArgument: Sendable, Hashable, CustomStringConvertible {
    var duration: Duration

    private static let units: [(name: String, seconds: Int)] = [("d", 86_400), ("h", 3600), ("m", 60), ("s", 1)]

    init(_ duration: Duration) { self.duration = duration }

    init(_ text: String) throws(ValidationError) {
        var remaining = text[...]
        var seconds = 0
        repeat {
            let digits = remaining.prefix { $0.isASCII && $0.isNumber }
            remaining = remaining.dropFirst(digits.count)
            guard digits.count <= 9, let number = Int(digits),
                let unit = Self.units.first(where: { remaining.hasPrefix($0.name) })
            else { throw ValidationError("must be a duration such as 5s, 10m, 1h30m or 7d") }
            remaining = remaining.dropFirst(unit.name.count)
            seconds += number * unit.seconds
        } while !remaining.isEmpty
        duration = .seconds(seconds)
    }

    /// Go's notation has no days, but a whole number of days is shown as users type it.
    var description: String {
        let (days, remainder) = duration.components.seconds.quotientAndRemainder(dividingBy: 86_400)
        return days > 0 && remainder == 0 ? "\(days)d" : duration.goNotation
    }
}
