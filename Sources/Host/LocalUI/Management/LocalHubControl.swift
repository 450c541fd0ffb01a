public import CorbelAPI
public import Effects
public import PKI

/// What a technician does at a host with `managementMode: local`, before and beside the hub's console.
///
/// The caller has authenticated the user, who becomes an administrator of the hub. Errors are meant to be shown. What
/// needs a hub on this host otherwise throws `serviceUnavailable`, with the address of one.
public protocol LocalHubControl: Sendable {
    /// The state of at most a few seconds ago.
    var status: LocalHubStatus { get }

    /// Makes this host the first of its site. ``status`` shows when the hub is ready.
    func startHub() async throws
    /// Returns a code with which one other host can link within ten minutes.
    func makeLinkCode() async throws -> OneTimeCode
    /// Registers this host with the hub that has issued a code. A host of that hub only learns its address again.
    func link(code: String) async throws
    /// Returns the linked hosts, this one included.
    func hosts() async throws -> [EdgeHost]
    /// Makes this host the hub's only one, after most of the others are lost. They must stay off, or be reachable.
    func recoverHub() async throws

    /// Stores a chunk durably, if it continues the upload. After the last one, it checks the signature and starts the
    /// import, which ``status`` shows.
    ///
    /// - Returns: The offset of the next chunk; the file's size once the bundle is accepted.
    func uploadBundle(_ chunk: UploadChunk) async throws -> Int64
    /// Replaces the definition with a file that has one EdgeCluster and its Secrets, as YAML or JSON.
    func uploadDefinition(_ file: [UInt8]) async throws
    /// Returns the definition that was uploaded or installed; `nil` if there is none, or it has been used.
    ///
    /// - Throws: `notFound` until the hub has its profiles.
    func definition() async throws -> ClusterDefinition?
    /// Creates the cluster of ``definition()``, unless `corbel apply` refuses it.
    func createCluster(_ choices: ClusterDefinition.Choices) async throws
    /// Returns the cluster that has this host. The hub may manage others too.
    func cluster() async throws -> EdgeCluster?

    /// Where the files of ``backups()`` are.
    var backupDirectory: String { get }
    /// Returns this host's complete backups of the hub, newest first.
    func backups() async throws -> [FileEntry]
    /// Starts to replace the last backup that a user has requested, which ``status`` shows.
    func startBackup() throws
    /// Returns the file with the key that opens the backups, even while the hub is down.
    func recoveryKey() async throws -> String
    /// Sets the key for ``uploadBackup(_:)``, until the agent restarts.
    func prepareRestore(with key: RecoveryKey) throws
    /// Stores a chunk like ``uploadBundle(_:)``, on a host without a hub. After the last one, it restores the backup
    /// and starts its hub.
    func uploadBackup(_ chunk: UploadChunk) async throws -> Int64

    /// Returns a code that sets the password of `admin` at `/setup` of the console, and signs the user in.
    func makeConsoleCode() async throws -> OneTimeCode
    /// Returns a kubeconfig of the hub that is valid for a day. The hub's audit log names `corbel:local:USER`.
    func hubKubeconfig(for user: String) async throws -> String
    /// Returns a kubeconfig of ``cluster()``, as `corbel cluster kubeconfig` would with that of the hub.
    func clusterKubeconfig(for user: String) async throws -> String
}

/// A secret that is shown once, and can be used once.
public struct OneTimeCode: Sendable {
    public let text: String
    public let expires: Timestamp

    public init(text: String, expires: Timestamp) {
        self.text = text
        self.expires = expires
    }
}
