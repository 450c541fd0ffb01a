import ArgumentParser

/// A duration in Go's notation: `90s`, `5m`, `1h30m`, `7d`.
struct DurationArgument: Sendable, Hashable, CustomStringConvertible {
    var duration: Duration

    private static let units: [(name: String, seconds: Int)] = [("d", 86_400), ("h", 3600), ("m", 60), ("s", 1)]

    init(_ duration: Duration) { self.duration = duration }

    init(_ text: String) throws(ValidationError) {
        var rest = text[...]
        var seconds = 0
        repeat {
            let digits = rest.prefix { $0.isASCII && $0.isNumber }
            rest = rest.dropFirst(digits.count)
            guard digits.count <= 9, let number = Int(digits),
                let unit = Self.units.first(where: { rest.hasPrefix($0.name) })
            else { throw ValidationError("must be a duration such as 5s, 10m, 1h30m or 7d") }
            rest = rest.dropFirst(unit.name.count)
            seconds += number * unit.seconds
        } while !rest.isEmpty
        duration = .seconds(seconds)
    }

    var description: String {
        let seconds = Int(duration.components.seconds)
        let unit = Self.units.first { seconds >= $0.seconds && seconds % $0.seconds == 0 } ?? ("s", 1)
        return "\(seconds / unit.seconds)\(unit.name)"
    }
}
