import CorbelAPI

extension APIRequest {
    /// Rejects an invalid parameter `timeout`. A valid one has no effect: every request but a watch is completed as
    /// soon as possible.
    ///
    /// - Throws: `badRequest` with the message of Kubernetes, which clients look for.
    func checkTimeout() throws {
        guard let timeout = parameter("timeout"), !flag("watch"), !Self.isDuration(timeout) else { return }
        throw StatusError(.badRequest, "invalid timeout specified in the request URL - invalid duration \"\(timeout)\"")
    }

    /// Whether the text is a duration in Go's format, such as `1m30s`, `0` or `-1.5h`.
    private static func isDuration(_ text: String) -> Bool {
        var rest = text[...]
        if rest.hasPrefix("-") || rest.hasPrefix("+") { rest.removeFirst() }
        if rest == "0" { return true }
        guard !rest.isEmpty else { return false }
        while !rest.isEmpty {
            let number = rest.prefix { $0 == "." || ($0.isASCII && $0.isNumber) }
            rest = rest.dropFirst(number.count)
            let digits = number.filter { $0 != "." }.count
            guard digits > 0, number.count - digits <= 1,
                let unit = ["ns", "us", "µs", "μs", "ms", "s", "m", "h"].first(where: { rest.hasPrefix($0) })
            else { return false }
            rest = rest.dropFirst(unit.count)
        }
        return true
    }
}
