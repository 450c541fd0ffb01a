/// A kind of value in site properties, with its description for errors.
struct ValueSyntax: Sendable {
    let meaning: String
    let isValid: @Sendable (String) -> Bool

    static let address = ValueSyntax(meaning: "an IP address, such as 192.0.2.53") { IPAddress($0) != nil }
    static let prefixedAddress = ValueSyntax(meaning: "a host's IP address with a prefix length, such as 192.0.2.11/24")
    { text in
        guard let range = IPAddressRange(text), let address = IPAddress(String(text.prefix { $0 != "/" })),
            !isAmong(["127.0.0.0/8", "224.0.0.0/4", "::1/128", "ff00::/8"], text)
        else { return false }
        return range.isIPv6 || !range.reserves(address)
    }
    static let nodeAddress = ValueSyntax(meaning: "a routable IP address or a range, such as 192.0.2.0/24") {
        ValueSyntax.addressOrRange.isValid($0)
            && !isAmong(["127.0.0.0/8", "169.254.0.0/16", "224.0.0.0/4", "::1/128", "fe80::/10", "ff00::/8"], $0)
    }
    static let domain = ValueSyntax(meaning: "a DNS name, such as example.com") {
        $0.utf8.count <= 253 && $0.wholeMatch(of: /[-A-Za-z0-9_]+(\.[-A-Za-z0-9_]+)*/) != nil
    }
    /// With `~`, a domain only chooses the DNS servers for its names.
    static let searchDomain = ValueSyntax(meaning: "a DNS name, such as example.com or ~example.com") { text in
        let name = text.dropFirst(text.hasPrefix("~") ? 1 : 0)
        return name == "." || ValueSyntax.domain.isValid(String(name.dropLast(name.hasSuffix(".") ? 1 : 0)))
    }
    static let portID = ValueSyntax(meaning: "up to 64 letters, digits, '.', '_' and '-'") {
        $0.wholeMatch(of: /[A-Za-z0-9][-A-Za-z0-9._]{0,63}/) != nil
    }
    static let server = ValueSyntax(meaning: "a DNS name or an IP address") {
        ValueSyntax.domain.isValid($0) || ValueSyntax.address.isValid($0)
    }
    static let exception = ValueSyntax(meaning: "one domain, IP address or range, such as .example.com or 10.0.0.0/8") {
        IPAddressRange($0) != nil || ValueSyntax.server.isValid(String($0.trimmingPrefix(/\*?\./)))
    }
    static let interface = ValueSyntax(meaning: "up to 15 letters, digits, '.', '_' and '-', starting with a letter") {
        $0.wholeMatch(of: /[A-Za-z][-A-Za-z0-9._]{0,14}/) != nil
    }
    static let addressOrRange = ValueSyntax(meaning: "an IP address or a range, such as 192.0.2.0/24") {
        IPAddress($0) != nil || IPAddressRange($0) != nil
    }
    static let macAddress = ValueSyntax(meaning: "a MAC address in quotes, such as \"00:00:5e:00:53:01\"") {
        $0.wholeMatch(of: /[0-9A-Fa-f]{2}(:[0-9A-Fa-f]{2}){5}/) != nil
    }
    static let pattern = ValueSyntax(meaning: "up to 100 letters, digits, '.', ':', '_', '-' and the wildcards *?[]") {
        $0.wholeMatch(of: /[-A-Za-z0-9.:_*?\[\]]{1,100}/) != nil
    }
    static let time = ValueSyntax(meaning: "a number, or a time such as 100ms or 2s") {
        $0.wholeMatch(of: /[0-9]{1,7}(ms|s)?/) != nil
    }

    /// Whether an address, or the one in front of a prefix length, is in one of the ranges.
    private static func isAmong(_ ranges: [String], _ text: String) -> Bool {
        guard let address = IPAddress(String(text.prefix { $0 != "/" })) else { return false }
        return ranges.contains { IPAddressRange($0)?.contains(address) == true }
    }

    func problems(in value: String?, at path: String) -> [FieldError] {
        guard let value, !isValid(value) else { return [] }
        return [.invalid(path, .string(value), "must be \(meaning)")]
    }

    func problems(in values: [String], at path: String) -> [FieldError] {
        values.enumerated().flatMap { problems(in: $1, at: "\(path)[\($0)]") }
    }
}
