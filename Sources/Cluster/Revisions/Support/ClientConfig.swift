public import CorbelAPI

/// How users sign in to a cluster's API server with OpenID Connect: `clientConfig` in the Kubernetes layer.
public struct ClientConfig: Sendable {
    private static let key = "clientConfig"
    private static let required = ["oidc-issuer-url", "oidc-client-id"]
    /// Other flags of the plugin are not passed on, because some would run a program of the profile's choice.
    private static let flags = required + ["oidc-client-secret", "oidc-extra-scope"]

    /// The paths of the values that have an effect.
    public static let paths = flags.map { [key, $0] }

    private let values: JSONValue

    public init(of revision: ClusterRevision) { values = revision.layer(.k8s)?.values[Self.key] ?? [:] }

    /// The values that a kubeconfig needs and that are not set, or that come from a sensitive variable.
    public var missing: [String] {
        Self.flags.filter { flag in
            guard let value = values[flag], !value.isNull, value != "" else { return Self.required.contains(flag) }
            return !SecretPlaceholder.variables(in: value).isEmpty
        }.map { "\(Self.key).\($0)" }
    }

    /// The user of a kubeconfig, who gets tokens from the kubectl plugin `oidc-login` (kubelogin).
    public var user: JSONValue {
        let options = Self.flags.flatMap { flag -> [String] in
            let entries = values[flag].map { $0.arrayValue ?? [$0] } ?? []
            return entries.filter { !$0.isNull && $0 != "" }.map { "--\(flag)=\($0.stringValue ?? $0.encodedText)" }
        }
        return [
            "exec": [
                "apiVersion": "client.authentication.k8s.io/v1", "command": "kubectl", "interactiveMode": "IfAvailable",
                "args": JSONValue(["oidc-login", "get-token"] + options),
            ]
        ]
    }
}
