import CorbelAPI
import Effects
public import HostStorage
import HubSync
import PKI

/// The files of a local hub on one host, and the arguments of its programs.
///
///     local/placement.json   the host's role; missing until it is linked
///     local/hub/             the data directory of `corbel serve`
///     local/store/           the certificates of the hub's etcd, and its data
///     local/checkpoint/      see ``HubCheckpoint``
///     local/inbox/           see ``BundleInbox``
public struct LocalHubLayout: Sendable {
    /// Where `corbel image build --hub` installs it.
    static let program = "/usr/lib/corbel/hub/corbel"
    static let storeURL = "https://127.0.0.1:\(HubPlacement.storePort)"
    private static let storeAddress = "etcd://127.0.0.1:\(HubPlacement.storePort)"

    let host: AgentConfiguration
    /// Where the units find their options.
    var runtime = "/run/corbel"

    public init(host: AgentConfiguration) {
        self.host = host
    }

    var directory: String { StateFile.local.path(in: host.dataDirectory) }
    var placement: String { directory + "/placement.json" }
    var hub: String { directory + "/hub" }
    var recoveryKey: String { "\(hub)/\(RecoveryKey.path)" }
    var store: String { directory + "/store" }
    var storeData: String { store + "/data" }

    func save(_ new: HubPlacement, to files: any FileStore) async throws {
        try await files.makeDirectory(directory, mode: 0o700)
        try await files.writeDurably(placement, new.json.encoded, mode: 0o600)
    }

    static func url(ofHubAt address: String) -> String {
        "https://\(SocketEndpoint(host: address, port: HubPlacement.hubPort))"
    }

    /// Returns the arguments of `corbel serve`; `nil` if the host runs no hub.
    ///
    /// - Parameter isClosed: Whether only this host may reach the hub.
    func hubArguments(_ placement: HubPlacement, isClosed: Bool) -> [String]? {
        guard placement.runsHub else { return nil }
        let wildcard = host.address.contains(":") ? "::" : "0.0.0.0"
        let listener = SocketEndpoint(host: isClosed ? "127.0.0.1" : wildcard, port: HubPlacement.hubPort)
        var words = ["--data-dir=\(hub)", "--on-host=\(host.name)", "--listen=\(listener)"]
        // The hosts of other sites get the first name, and the administrator's kubeconfig the last.
        if let endpoint = placement.endpoint { words.append("--tls-san=\(endpoint)") }
        words.append("--tls-san=\(host.address)")
        guard placement.role == .voter else { return words }
        let own = SocketEndpoint(host: host.address, port: HubPlacement.hubPort)
        words += ["--store-ca-key=\(store)/ca.key", "--advertise-address=\(own)"]
        return words + storeOptions
    }

    /// Returns the arguments of etcd; `nil` if the host is not a member.
    func storeArguments(_ placement: HubPlacement) -> [String]? {
        let roles: [HubPlacement.Role] = [.migrating, .learner, .voter, .recovering]
        guard roles.contains(placement.role) else { return nil }
        let peer = HubPlacement.peerURL(host.address)
        let cluster = placement.initialCluster ?? "\(host.name)=\(peer)"
        // A member that has lost its data must not start an empty store.
        let state = placement.role == .migrating ? "new" : "existing"
        var words = [
            "--name=\(host.name)", "--data-dir=\(storeData)", "--initial-cluster=\(cluster)",
            "--initial-cluster-state=\(state)", "--listen-peer-urls=\(peer)", "--initial-advertise-peer-urls=\(peer)",
            "--listen-client-urls=\(Self.storeURL)", "--advertise-client-urls=\(Self.storeURL)",
        ]
        for side in ["--", "--peer-"] {
            words += ["\(side)client-cert-auth", "\(side)trusted-ca-file=\(store)/ca.pem"]
            words += ["\(side)cert-file=\(store)/member.pem", "\(side)key-file=\(store)/member.key"]
        }
        return placement.role == .recovering ? words + ["--force-new-cluster"] : words
    }

    var storeOptions: [String] { ["--store=\(Self.storeAddress)"] + storeCredentials }

    var migration: [String] {
        ["hub", "migrate", "--from=sqlite:\(hub)", "--to=\(Self.storeAddress)"] + storeCredentials
    }

    private var storeCredentials: [String] {
        ["--store-ca=\(store)/ca.pem", "--store-cert=\(store)/member.pem", "--store-key=\(store)/member.key"]
    }
}
