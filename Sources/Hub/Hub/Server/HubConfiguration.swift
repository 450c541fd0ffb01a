import Administration
public import CorbelAPI
public import Effects
import EffectsLinux
public import HubStorage
public import Identity
public import PKI

/// The settings of a hub. All paths are absolute.
public struct HubConfiguration: Sendable {
    public var dataDirectory: String
    public var host: String
    /// 0 lets the system choose.
    public var port: Int
    /// Additional subject alternative names of the serving certificate. If empty, those of the previous start apply.
    public var alternativeNames: [String]
    public var version: String
    /// The time without a heartbeat after which a host is unreachable.
    public var heartbeatTimeout: Duration = Defaults.heartbeatTimeout
    /// The store that this hub shares with others; `nil` for SQLite in the data directory.
    public var etcd: EtcdConfiguration?
    /// Where the other hubs of the store reach this one; `nil` for the listen address, with the machine's host name in
    /// place of a wildcard.
    public var advertisedAddress: SocketEndpoint?
    /// The URL that the hub tells its hosts to use; `nil` if each keeps the one that it was installed with.
    public var hostURL: String?
    /// The EdgeHost on which this hub runs, with local management; `nil` if it runs on none of its hosts.
    public var ownHost: String?
    /// The PEM file with the key of etcd's CA, which such a hub passes to the hosts that join it.
    public var storeCAKeyFile: String?
    /// The key that encrypts Secrets and backups; `nil` for the one in the data directory.
    public var recoveryKey: RecoveryKey?
    /// Where the hub keeps its backups, unless their policy has a bucket.
    public var backupDirectory: String?
    /// The site that the hub serves below `/docs/`.
    public var documentationDirectory: String?
    /// The directory with xterm.js, noVNC and Chart.js for the console. It need not exist.
    public var webLibraryDirectory: String?
    /// The DNS domain below which each web service of a site gets a name; `nil` if they cannot be opened.
    public var servicesDomain: String?
    /// The bucket of the registry; `nil` for the data directory.
    public var bucket: BucketConfiguration?
    /// The OpenID Connect provider whose users are accepted, in addition to the hub's own.
    public var oidc: OIDCConfiguration?
    /// The cost of the hashes of new passwords. Only tests lower it.
    public var passwordCost = PasswordHash.Cost.recommended
    /// The limit for sending content to all hosts together, in megabits per second; `nil` for no limit.
    public var imageRate: Double?
    /// How long the registry keeps an image after it was last used or pushed.
    public var imageRetention = Garbage.imageRetention
    /// The limit for sending content to the hosts of one cluster, in megabits per second.
    public var imageRatePerSite: Double?
    /// The networks that the hub connects to for tenants, in addition to all public addresses.
    public var allowedNetworks: [IPAddressRange] = []
    /// Whether the hub acts on its objects. Otherwise it only serves them, so that an administrator can repair one.
    public var runsControllers = true

    public init(dataDirectory: String, host: String, port: Int, alternativeNames: [String] = [], version: String) {
        self.dataDirectory = dataDirectory
        self.host = host
        self.port = port
        self.alternativeNames = alternativeNames
        self.version = version
    }

    public var storage: StorageConfiguration {
        var storage = StorageConfiguration(dataDirectory: dataDirectory, version: version)
        (storage.etcd, storage.bucket, storage.recoveryKey, storage.ownHost) = (etcd, bucket, recoveryKey, ownHost)
        storage.backupDirectory = backupDirectory
        return storage
    }

    var destinations: DestinationPolicy { DestinationPolicy(allowing: allowedNetworks, commands: SubprocessRunner()) }

    /// Whether other hubs may serve from the same store. All serve the API, and the holder of the lease reconciles.
    var sharesStore: Bool { etcd != nil }
}
