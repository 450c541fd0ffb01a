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
            case "h": total += .seconds(3600) * amount
            case "m": total += .seconds(60) * amount
            case "s": total += .seconds(1) * amount
            case "ms": total += .milliseconds(1) * amount
            default: return nil
            }
        }
        self = total
    }
}
