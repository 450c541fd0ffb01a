import CorbelAPI

/// The entries that Kubernetes' built-in types of Secret require.
///
/// Source: "Types of Secret" of Kubernetes' documentation.
enum SecretTypeRules {
    static func problems(of secret: Unstructured) -> [FieldError] {
        guard secret.kind == "Secret" else { return [] }
        switch secret.json["type"]?.stringValue {
        case "kubernetes.io/tls": return missing(["tls.crt", "tls.key"], in: secret)
        case "kubernetes.io/ssh-auth": return missing(["ssh-privatekey"], in: secret)
        case "kubernetes.io/basic-auth":
            let missing = missing(["username", "password"], in: secret)
            return missing.count == 2 ? missing : []
        case "kubernetes.io/dockerconfigjson": return documentProblems(".dockerconfigjson", in: secret)
        case "kubernetes.io/dockercfg": return documentProblems(".dockercfg", in: secret)
        case "kubernetes.io/service-account-token":
            let name = "kubernetes.io/service-account.name"
            return (secret.annotation(name) ?? "").isEmpty ? [.required("metadata.annotations[\(name)]")] : []
        default: return []
        }
    }

    private static func missing(_ keys: [String], in secret: Unstructured) -> [FieldError] {
        keys.filter { secret.json["data", $0] == nil }.map { .required("data[\($0)]") }
    }

    /// Checks an entry that must be a JSON document. Errors do not repeat its content.
    private static func documentProblems(_ key: String, in secret: Unstructured) -> [FieldError] {
        guard let text = secret.json["data", key]?.stringValue else { return [.required("data[\(key)]")] }
        guard let bytes = Base64.decode(text), (try? JSONValue(parsing: bytes)) != nil else {
            return [.invalid("data[\(key)]", "<secret contents redacted>", "must be a JSON document")]
        }
        return []
    }
}
