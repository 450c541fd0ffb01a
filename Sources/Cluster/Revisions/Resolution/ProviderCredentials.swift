public import CorbelAPI

/// The registry from which the hub imports an OS image that it lacks: `providerCredentials` in the OS layer.
public struct ProviderCredentials: Sendable, Hashable, CustomStringConvertible {
    /// The key in the layer's values.
    public static let key = "providerCredentials"
    /// The paths of the values that have an effect.
    public static let paths = ["registry", "user", "password", "certificates"].map { [key, $0] }

    /// The values below ``key``, with the password.
    public let json: JSONValue

    /// Returns `nil` if the values name no registry.
    public init?(json: JSONValue?) {
        self.json = json ?? [:]
        if host.isEmpty { return nil }
    }

    /// The registry's host, with its port if it has one.
    public var host: String {
        String(text("registry").lowercased().trimmingPrefix("https://").prefix { $0 != "/" })
    }
    public var user: String { text("user") }
    public var password: String { text("password") }
    /// The CAs to trust for the registry, in PEM; empty for those of the hub's machine.
    public var certificates: String { text("certificates") }

    public var description: String { host }

    private func text(_ key: String) -> String {
        json[key].map { $0.isNull ? "" : $0.stringValue ?? $0.encodedText } ?? ""
    }
}
