extension Duration {
    /// Parses Go's notation, such as `1h30m`, `90s` or `500ms`. `nil` for other text, and for numbers of 1e9 or more.
    public init?(goNotation text: String) {
        var rest = Substring(text)
        var total = Duration.zero
        guard !rest.isEmpty else { return nil }
        while !rest.isEmpty {
            let digits = rest.prefix { $0.isNumber || $0 == "." }
            guard let amount = Double(digits), amount < 1e9 else { return nil }
            rest = rest.dropFirst(digits.count)
            let unit = rest.prefix { $0.isLetter }
            rest = rest.dropFirst(unit.count)
            switch unit {
            case "h": total += .seconds(3600 * amount)
            case "m": total += .seconds(60 * amount)
            case "s": total += .seconds(amount)
            case "ms": total += .milliseconds(amount)
            default: return nil
            }
        }
        self = total
    }

    /// The duration in Go's notation without zero units, such as `8m3s`, `2h` or `500ms`. From one second on, fractions
    /// of a second are dropped. Every message that names a length of time uses this format.
    public var goNotation: String {
        guard self >= .zero else { return "-" + (Duration.zero - self).goNotation }
        let (seconds, attoseconds) = components
        guard seconds > 0 else {
            let milliseconds = attoseconds / 1_000_000_000_000_000
            return milliseconds > 0 ? "\(milliseconds)ms" : "0s"
        }
        let units: [(count: Int64, name: String)] = [
            (seconds / 3600, "h"), (seconds / 60 % 60, "m"), (seconds % 60, "s"),
        ]
        return units.filter { $0.count > 0 }.map { "\($0.count)\($0.name)" }.joined()
    }
}
