public import CorbelAPI
import Digests

/// What the hub and the site's control plane need to make the names, tokens and user data of new machines.
public struct ProvisioningSecret: Sendable {
    private static let entry = "provisioning.json"
    private static let tokenPrefix = "machine"

    /// See `InstanceRequest.owner`.
    public let owner: String
    let hub: HubAssignment
    /// Tokens are derived from it, so that a repeated request has the same token, and none is stored.
    private let key: String

    /// Creates the content as the hub wants it.
    ///
    /// - Parameter newKey: Random text, which is used unless the cluster has a key already.
    public init(of cluster: EdgeCluster, hub: HubAssignment, stored: Secret?, newKey: String) {
        owner = "corbel-\(Self.digest(cluster.assignedHub?.clusterUID ?? cluster.uid).prefix(10))"
        self.hub = hub
        let own = stored?.controllerReference?.uid == cluster.uid ? ProvisioningSecret(stored) : nil
        key = own?.key ?? newKey
    }

    /// Returns `nil` if the Secret is missing or damaged.
    public init?(_ secret: Secret?) {
        guard let text = secret?.encodedData[Self.entry], let bytes = Base64.decode(text),
            let json = try? JSONValue(parsing: bytes), let owner = json["owner"]?.stringValue,
            let key = json["key"]?.stringValue
        else { return nil }
        self.owner = owner
        self.key = key
        hub = HubAssignment(json: json["hub"] ?? [:])
    }

    /// Creates or corrects the Secret at the hub. It has no cluster label, so the pivot copies it and does not move it.
    public func ensure(for cluster: EdgeCluster, stored: Secret?, _ decision: inout Decision) {
        var secret = stored ?? Secret(namespace: cluster.namespace, name: ObjectName.provisioning(cluster.name))
        let json: JSONValue = ["owner": .string(owner), "key": .string(key), "hub": hub.json]
        secret.encodedData = [Self.entry: Base64.encode(json.encoded)]
        secret.ownerReferences = [OwnerReference(to: cluster, isController: true)]
        if let stored { decision.update(secret, from: stored) } else { decision.create(secret) }
    }

    /// Returns how the names of all instances of a host start.
    func namePrefix(of machine: Machine) -> String { "\(owner)-\(machine.hostName.suffix(36))-" }

    /// Returns a name of at most 63 characters that no other Machine gets.
    func newName(for machine: Machine) -> String { "\(namePrefix(of: machine))\(Self.digest(machine.uid).prefix(8))" }

    private static func digest(_ text: String) -> String { SHA256Digest.hexadecimal(of: Array(text.utf8)) }

    // MARK: Tokens

    private func token(of instance: String, in cluster: String) -> String {
        let code = SHA256Digest.hmac(of: Array(instance.utf8), key: Array(key.utf8))
        return "\(Self.tokenPrefix).\(cluster).\(code.hexadecimal)"
    }

    /// Returns the cluster that a token claims to be of; `nil` if it is not the token of a machine.
    public static func cluster(ofToken token: String) -> String? {
        let parts = token.split(separator: ".").map { String($0) }
        return parts.count == 3 && parts[0] == tokenPrefix ? parts[1] : nil
    }

    /// Returns the Machine with a host's key; `nil` if the token is not its own, or another key has used it.
    public func redeem(_ token: String, of machine: Machine, for keyDigest: String) -> Machine? {
        // How long it takes to compare the digests tells nothing about the token.
        guard let instance = machine.instanceName, !machine.isDeleting, (machine.hostKey ?? keyDigest) == keyDigest,
            Self.digest(token) == Self.digest(self.token(of: instance, in: machine.clusterName))
        else { return nil }
        var bound = machine
        bound.annotations[Annotation.hostKey] = keyDigest
        return bound
    }

    // MARK: User data

    /// Returns the cloud-config of an instance, in JSON, because the agent reads no other YAML.
    func userData(of instance: String, host: String, in cluster: EdgeCluster) -> String {
        var corbel: JSONValue = ["name": .string(host), "project": .string(cluster.namespace), "provisioned": true]
        let token = self.token(of: instance, in: cluster.name)
        corbel["hub"] = ["url": .string(hub.url), "ca": .string(hub.ca), "token": .string(token)]
        if cluster.isAtSite, let site = cluster.site {
            corbel["join"] = [
                "endpoints": JSONValue(site.endpoints), "caBundle": .string(site.caBundle),
                "hostCA": .string(hub.hostCA), "revisionKey": .string(hub.revisionKey),
            ]
        }
        let settings = cluster.currentSettings ?? ClusterSettings()
        var properties = settings.site.properties
        // Whoever may look at the machine at its provider can read its user data.
        properties.proxy?.credentialsFrom = nil
        if !properties.isEmpty { corbel["site"] = properties.json }
        var document: JSONValue = ["corbel": corbel]
        let keys = settings.sshAuthorizedKeys.filter(cluster.sshAuthorizedKeys.contains)
        if !keys.isEmpty { document["ssh_authorized_keys"] = JSONValue(keys) }
        return "#cloud-config\n\(document.encodedText)\n"
    }
}
