import ArgumentParser

/// `HOST:PORT`, with an IPv6 address in brackets.
struct ListenAddress: Sendable, Hashable {
    var host: String
    var port: Int

    init(_ text: String) throws {
        guard let colon = text.lastIndex(of: ":"), let port = Int(text[text.index(after: colon)...]),
            (0...65535).contains(port)
        else { throw ValidationError("--listen: \"\(text)\" is not HOST:PORT, such as 127.0.0.1:7443 or [::1]:7443") }
        var host = text[..<colon]
        if host.hasPrefix("["), host.hasSuffix("]") { host = host.dropFirst().dropLast() }
        guard !host.isEmpty else { throw ValidationError("--listen: \"\(text)\" has no host") }
        self.host = String(host)
        self.port = port
    }
}
