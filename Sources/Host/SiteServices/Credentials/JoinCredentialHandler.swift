public import APIServer
import Components
public import CorbelAPI
import Effects
import HostStorage
import HubSync
import PKI
public import ResourceClient

/// Gives a host the entries of its own bootstrap Secret in plain text, on a control-plane host.
///
///     GET /credentials   {ENTRY: BASE64}, with the certificate of the host's agent
public struct JoinCredentialHandler: RequestHandler {
    fileprivate static let path = "/credentials"
    /// The group of a client with an agent's certificate. That of a kubelet is not enough: a bootstrap token, which
    /// lies in a Secret, may yield one for any node.
    public static let agentGroup = "corbel:hosts"

    /// Handles all other paths.
    let others: any RequestHandler
    let namespace: String
    /// Returns a client that decrypts; `nil` on a host outside the control plane.
    let site: @Sendable () async throws -> (any ResourceClient)?

    public init(
        others: any RequestHandler, namespace: String,
        site: @escaping @Sendable () async throws -> (any ResourceClient)?
    ) {
        self.others = others
        self.namespace = namespace
        self.site = site
    }

    public func handle(_ request: APIRequest) async -> APIResponse {
        guard request.path == Self.path, request.method == "GET" else { return await others.handle(request) }
        do {
            return .document(.init(body: JSONValue(try await entries(for: request.user)).encoded))
        } catch {
            return .failure(error as? StatusError ?? StatusError(.internalError, "cannot read the bootstrap Secret"))
        }
    }

    func entries(for user: UserInfo) async throws -> [String: String] {
        let refusal = StatusError(.forbidden, "only the agent of a host of this cluster gets its credentials")
        guard user.groups.contains(Self.agentGroup) else { throw refusal }
        guard let site = try await site() else { throw StatusError(.serviceUnavailable, "this host has no API server") }
        guard let cluster = try await site.list(EdgeCluster.self, namespace: namespace).first,
            !cluster.revokedHosts.contains(user.name),
            case let name = ObjectName.bootstrapSecret(ObjectName.machine(user.name, of: cluster.name)),
            let secret = try await site.find(Secret.self, namespace: namespace, name: name)
        else { throw refusal }
        return secret.encodedData
    }
}

extension SiteAccess {
    /// Returns this host's bootstrap Secret in plain text. A host without the key requests the entries from the others.
    ///
    /// - Throws: The error of the last control-plane host, if none provides them.
    public func decrypted(bootstrap secret: Secret) async throws -> Secret {
        guard secret.encodedData.values.compactMap(Base64.decode).contains(where: ValueCipher.isEncrypted) else {
            return secret
        }
        if let known = decryptedBootstrap.value, known.uid == secret.uid,
            known.resourceVersion == secret.resourceVersion
        {
            return known
        }
        let own = try? await SecretEncryption(files: effects.files).loaded(
            ReservedNamespace.stored(Unstructured(secret)))
        if let own, Secret(own).encodedData.count == secret.encodedData.count { return Secret(own) }
        guard let identity = try await peerIdentity() else {
            throw StatusError(.serviceUnavailable, "the site's CA is not known yet")
        }
        let body = try await sendToPeers("GET", JoinCredentialHandler.path, as: identity)
        var decrypted = secret
        decrypted.encodedData = (try? JSONValue(parsing: body))?.stringMap ?? [:]
        // The Secret has just changed, or the other host lacks the key of a rotation.
        guard Set(decrypted.encodedData.keys) == Set(secret.encodedData.keys) else {
            throw StatusError(.serviceUnavailable, "the response has other entries than \(secret.name)")
        }
        decryptedBootstrap.change { [decrypted] in $0 = decrypted }
        return decrypted
    }
}
