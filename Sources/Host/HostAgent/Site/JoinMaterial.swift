import CorbelAPI
import Distributions
import Effects
import HostStateMachine
import KubeClient

/// The credentials for joining a cluster: a short-lived certificate, and for a control-plane host the CAs'
/// keys.
struct JoinMaterial: Sendable, Hashable {
    struct File: Sendable, Hashable {
        /// The path relative to `JoinMaterialSource.directory`.
        var path: String
        var content: [UInt8]
        var mode: Int
    }

    /// PEM, like the certificate and the key.
    var caBundle: [UInt8]
    var certificate: [UInt8]
    var privateKey: [UInt8]
    var files: [File]

    init(_ kubeconfig: Kubeconfig, files: [File]) {
        caBundle = kubeconfig.caBundle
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
        caBundle = try bytes(json["caBundle"], "caBundle")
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
            "caBundle": .string(Base64.encode(caBundle)), "certificate": .string(Base64.encode(certificate)),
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
    func steps(for source: JoinMaterialSource, balancer: SocketEndpoint) -> [HostStep] {
        let kubeconfig = Kubeconfig(
            name: "discovery", server: "https://\(balancer)", caBundle: caBundle, userName: "bootstrap",
            certificate: certificate, privateKey: privateKey)
        let keys = files.map { file in
            HostFile(path: "\(source.directory)/\(file.path)", content: file.content, mode: file.mode)
        }
        let discovery = HostFile(
            path: source.discoveryKubeconfig, text: kubeconfig.json.encodedText, mode: 0o600)
        return (keys + [discovery]).map { HostStep("write \($0.path)", .writeFile($0)) }
    }
}
