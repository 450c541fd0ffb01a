public import CorbelAPI

extension KubeconfigFile.Context {
    /// Whether using the context runs no program, and reads no other file.
    var isSelfContained: Bool {
        let namesFile = [caBundle, certificate, privateKey].contains { if case .file = $0 { true } else { false } }
        return !namesFile && plugin == nil && tokenFile == nil
    }

    /// A new kubeconfig with only the server, its CA and the client certificate; `nil` unless the context embeds them.
    public var plainCopy: JSONValue? {
        guard case .data(let ca) = caBundle, case .data(let certificate) = certificate, case .data(let key) = privateKey
        else { return nil }
        let cluster = ["server": server, "certificate-authority-data": Base64.encode(ca)]
        let user = ["client-certificate-data": Base64.encode(certificate), "client-key-data": Base64.encode(key)]
        return [
            "apiVersion": "v1", "kind": "Config", "current-context": "corbel",
            "clusters": [["name": "corbel", "cluster": JSONValue(cluster)]],
            "users": [["name": "corbel", "user": JSONValue(user)]],
            "contexts": [["name": "corbel", "context": ["cluster": "corbel", "user": "corbel"]]],
        ]
    }
}
