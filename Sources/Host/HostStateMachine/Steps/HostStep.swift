/// A file that the agent installs atomically: it writes a temporary file next to the path, then renames it.
public struct HostFile: Sendable, Hashable {
    public var path: String
    public var content: [UInt8]
    /// Permission bits, such as `0o600`.
    public var mode: Int
    /// `user` or `user:group`; `nil` means root.
    public var owner: String?

    public init(path: String, content: [UInt8], mode: Int = 0o644, owner: String? = nil) {
        self.path = path
        self.content = content
        self.mode = mode
        self.owner = owner
    }

    public init(path: String, text: String, mode: Int = 0o644, owner: String? = nil) {
        self.init(path: path, content: Array(text.utf8), mode: mode, owner: owner)
    }

    public var text: String { String(decoding: content, as: UTF8.self) }
}

/// A user account on the host. Passwords are accepted only as crypt(5) hashes, never in plain text.
public struct UserAccount: Sendable, Hashable {
    public var name: String
    public var passwordHash: String?
    public var authorizedKeys: [String] = []
    public var groups: [String] = []
    public var primaryGroup: String?
    public var shell: String?
    public var homeDirectory: String?
    public var gecos: String?
    public var uid: Int?
    public var isSystem = false
    public var createsHome = true
    /// Whether password login is disabled.
    public var locksPassword = true

    public init(name: String) { self.name = name }
}

/// A condition that can be checked on a host.
public enum HostCondition: Sendable, Hashable {
    case fileExists(String)
    /// The file exists and is not empty.
    case fileHasContent(String)
    /// The file exists, and this text is in it.
    case fileContains(String, text: String)
    /// The file exists with this content, whatever its mode.
    case fileIs(HostFile)
    /// The service is active, and stays so for some seconds. One that keeps failing is active for a moment each time.
    case serviceRuns(String)
    /// The cluster's API server answers `/readyz`.
    case apiServerReady
    /// This host's own API server answers `/readyz`.
    case localAPIServerReady
    /// The kubelet of the node with this name has read the manifests of these static pods, and the API server has their
    /// current mirror pods. The names are those in the manifests, such as `etcd`.
    case mirrorPodsCurrent([String], node: String)
    /// A Node with this name exists.
    case nodeRegistered(String)
    case nodeReady(String)
    /// The etcd member with this name is a voter, not a learner.
    case etcdMemberVotes(String)
    /// etcd keeps its quorum while the member with this name, which is this host's, restarts.
    case etcdSpares(String)
    /// The `kubelet` binary, or the manifest of a static pod such as `kube-apiserver`, has this version, written
    /// without a leading `v`.
    case hasVersion(component: String, version: String)
    /// The first of these certificate files that exists is valid for longer than this, by the host's clock.
    case certificateLasts([String], longerThan: Duration)
    /// `sh -c` exits with status 0.
    case shell(String)
    /// `NAME` in os-release matches the regular expression.
    case osName(matches: String)
}

/// An operation on a host and the conditions under which it runs. Every step is safe to repeat.
public struct HostStep: Sendable, Hashable {
    /// The timeout of a command that normally ends at once. An overloaded machine takes long even to start a program.
    public static let commandTimeout = Duration.seconds(60)

    public enum Operation: Sendable, Hashable {
        case writeFile(HostFile)
        /// Concatenates the files into one that is world-readable.
        case concatenate([String], into: String)
        /// Replaces the URL of the server in a kubeconfig that is written in YAML, atomically.
        case setServer(String, inKubeconfig: String)
        case makeDirectory(path: String, mode: Int)
        /// Removes the path recursively. Does nothing if it does not exist.
        case remove(path: String)
        /// A program and its arguments, without a shell.
        case run([String], timeout: Duration)
        /// `sh -c`.
        case shell(String, timeout: Duration)
        case startService(String)
        case stopService(String)
        case restartService(String)
        case waitFor(HostCondition, timeout: Duration)
        /// Fails as invalid, naming both versions, if the `kubelet` binary has a different one. `version` is written
        /// without a leading `v`.
        case confirmKubelet(version: String)
        case setHostname(String)
        case ensureUser(UserAccount)
        case authorizeKeys(user: String, keys: [String])
    }

    /// A human-readable name, also used in logs.
    public var name: String
    public var operation: Operation
    /// The step is skipped unless all of these hold.
    public var onlyIf: [HostCondition]
    /// The step counts as done, and is skipped, if any of these holds.
    public var unless: [HostCondition]
    /// How long the step waits for one of ``unless`` to hold before it runs. A step that repairs a component needs
    /// this: the component may only be starting.
    public var gracePeriod: Duration
    /// Texts in the error of the step which show that the cluster is at fault, and not this host.
    public var clusterErrors: [String]
    /// Whether the following steps run even if this one fails.
    public var mayFail: Bool

    public init(
        _ name: String, _ operation: Operation, onlyIf: [HostCondition] = [], unless: [HostCondition] = [],
        gracePeriod: Duration = .zero, clusterErrors: [String] = [], mayFail: Bool = false
    ) {
        self.name = name
        self.operation = operation
        self.onlyIf = onlyIf
        self.unless = unless
        self.gracePeriod = gracePeriod
        self.clusterErrors = clusterErrors
        self.mayFail = mayFail
    }
}
