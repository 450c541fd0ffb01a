import CorbelAPI
import Distributions
import Effects
import HostStateMachine
import KubeClient

/// The credentials for joining a cluster: a short-lived certificate, and for a control-plane host the authorities'
/// keys.
struct JoinMaterial: Sendable, Hashable {
    struct File: Sendable, Hashable {
        /// The path relative to the directory of the cluster's certificates.
        var path: String
        var content: [UInt8]
        var mode: Int
    }

    /// PEM, like the certificate and the key.
    var authority: [UInt8]
    var certificate: [UInt8]
    var privateKey: [UInt8]
    var files: [File]

    init(_ kubeconfig: Kubeconfig, files: [File]) {
        authority = kubeconfig.authority
        certificate = kubeconfig.certificate
        privateKey = kubeconfig.privateKey
        self.files = files
    }

    /// - Throws: `invalid`, naming the invalid field.
    init(json: JSONValue) throws {
        func bytes(_ value: JSONValue?, _ field: String) throws -> [UInt8] {
            guard let bytes = value?.stringValue.flatMap(Base64.decode) else {
                throw StatusError(.invalid, "join.\(field): must be base64")
            }
            return bytes
        }
        authority = try bytes(json["authority"], "authority")
        certificate = try bytes(json["certificate"], "certificate")
        privateKey = try bytes(json["key"], "key")
        files = try (json["files"]?.arrayValue ?? []).enumerated().map { index, file in
            let path = file["path"]?.stringValue ?? ""
            guard !path.isEmpty, !path.hasPrefix("/"), !path.split(separator: "/").contains("..") else {
                throw StatusError(.invalid, "join.files[\(index)].path: must be a path below the certificates")
            }
            let mode = file["mode"]?.intValue ?? 0o600
            guard (0...0o777).contains(mode) else {
                throw StatusError(.invalid, "join.files[\(index)].mode: must be from 0 to 511, which is 0777")
            }
            return File(path: path, content: try bytes(file["content"], "files[\(index)].content"), mode: mode)
        }
    }

    var json: JSONValue {
        [
            "authority": .string(Base64.encode(authority)), "certificate": .string(Base64.encode(certificate)),
            "key": .string(Base64.encode(privateKey)),
            "files": .array(
                files.map { file in
                    [
                        "path": .string(file.path), "content": .string(Base64.encode(file.content)),
                        "mode": JSONValue(file.mode),
                    ]
                }),
        ]
    }

    /// Returns the steps that write everything to where the distribution expects it. The API server is reached
    /// through the host's balancer.
    func steps(for paths: CertificatePaths, balancer: SocketEndpoint) -> [HostStep] {
        let kubeconfig = Kubeconfig(
            name: "discovery", server: "https://\(balancer)", authority: authority, userName: "bootstrap",
            certificate: certificate, privateKey: privateKey)
        let keys = files.map { file in
            HostFile(path: "\(paths.directory)/\(file.path)", content: file.content, mode: file.mode)
        }
        let discovery = HostFile(
            path: paths.discoveryKubeconfig, text: kubeconfig.json.encodedText, mode: 0o600)
        return (keys + [discovery]).map { HostStep("write \($0.path)", .writeFile($0)) }
    }
}
