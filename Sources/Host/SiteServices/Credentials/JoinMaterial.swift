public import CorbelAPI
public import Distributions
public import Effects
public import HostStateMachine
import KubeClient

/// The credentials for joining a cluster: a short-lived certificate or token, and for a control-plane host the CAs'
/// keys.
public struct JoinMaterial: Sendable, Hashable {
    struct File: Sendable, Hashable {
        /// The path relative to `JoinMaterialSource.directory`.
        var path: String
        var content: [UInt8]
        var mode: Int
    }

    /// The credential of each host: a token of the distribution, or the text of a ``Certificate``.
    struct Tokens: Sendable, Hashable {
        /// The key of a token that admits every host.
        static let anyHost = "*"

        var byHost: [String: String]
        /// The address of the host that has issued them.
        var issuer: String
        var issuedAt: Timestamp
    }

    /// A node's short-lived certificate. All parts are PEM.
    struct Certificate {
        var caBundle: [UInt8]
        var certificate: [UInt8]
        var privateKey: [UInt8]

        init(_ kubeconfig: Kubeconfig) {
            (caBundle, certificate, privateKey) = (kubeconfig.caBundle, kubeconfig.certificate, kubeconfig.privateKey)
        }

        init?(text: String) {
            let parts = text.split(separator: ".", omittingEmptySubsequences: false)
                .compactMap { Base64.decode(String($0)) }
            guard parts.count == 3 else { return nil }
            (caBundle, certificate, privateKey) = (parts[0], parts[1], parts[2])
        }

        var text: String { [caBundle, certificate, privateKey].map { Base64.encode($0) }.joined(separator: ".") }
    }

    var files: [File]
    var tokens: Tokens?

    init(_ tokens: Tokens, files: [File]) {
        self.files = files
        self.tokens = tokens
    }

    /// - Throws: `invalid`, naming the invalid field.
    public init(json: JSONValue) throws {
        func bytes(_ value: JSONValue?, _ field: String) throws -> [UInt8] {
            guard let bytes = value?.stringValue.flatMap(Base64.decode) else {
                throw StatusError(.invalid, "join.\(field): must be base64")
            }
            return bytes
        }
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
        if let issuer = json["issuer"]?.stringValue, let time = Timestamp(rfc3339: json["issuedAt"]?.stringValue ?? "")
        {
            tokens = Tokens(byHost: json["tokens"]?.stringMap ?? [:], issuer: issuer, issuedAt: time)
        }
    }

    var json: JSONValue {
        var json: JSONValue = [
            "files": .array(
                files.map { file in
                    [
                        "path": .string(file.path), "content": .string(Base64.encode(file.content)),
                        "mode": JSONValue(file.mode),
                    ]
                })
        ]
        if let tokens {
            json["tokens"] = JSONValue(tokens.byHost)
            json["issuer"] = .string(tokens.issuer)
            json["issuedAt"] = .string(tokens.issuedAt.rfc3339)
        }
        return json
    }

    /// Returns the steps that write everything to where the distribution expects it. The API server is reached
    /// through the host's balancer.
    public func steps(for source: JoinMaterialSource, host: String, balancer: SocketEndpoint) -> [HostStep] {
        var written = files.map { file in
            HostFile(path: "\(source.directory)/\(file.path)", content: file.content, mode: file.mode)
        }
        switch source.credential {
        case .kubeconfig(_, let path):
            guard let own = token(of: host).flatMap(Certificate.init(text:)) else { break }
            let kubeconfig = Kubeconfig(
                name: "discovery", server: "https://\(balancer)", caBundle: own.caBundle, userName: "bootstrap",
                certificate: own.certificate, privateKey: own.privateKey)
            written.append(HostFile(path: path, text: kubeconfig.json.encodedText, mode: 0o600))
        case .token(let place):
            guard let issuer = tokens?.issuer, let text = token(of: host) else { break }
            written.append(HostFile(path: place.path, text: text, mode: 0o600))
            written.append(HostFile(path: place.issuerPath, text: issuer.contains(":") ? "[\(issuer)]" : issuer))
        }
        return written.map { HostStep("write \($0.path)", .writeFile($0)) }
    }

    /// Whether the material has a credential for this host.
    public func admits(_ host: String) -> Bool { token(of: host) != nil }

    private func token(of host: String) -> String? { tokens?.byHost[host] ?? tokens?.byHost[Tokens.anyHost] }
}
