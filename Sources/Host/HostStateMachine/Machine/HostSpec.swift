public import CorbelAPI

/// The desired state in the host's HostMachine.
public struct HostSpec: Sendable, Hashable {
    public var task: HostTask?
    public var desired: HostState?
    /// The running state that the agent itself last reported, as a backup of the journal.
    public var reportedRunning: HostState?
    /// Whether the HostMachine shows that the cluster already exists, so that a `Bootstrap` task must not initialize
    /// it.
    public var isClusterInitialized: Bool
    /// Set instead of ``task`` if the controller runs a newer release, and this agent does not know the task's type.
    public var unknownTask: UnknownTask?

    public struct UnknownTask: Sendable, Hashable {
        public var id: String
        public var type: String

        init?(json: JSONValue) {
            guard let id = json[path: HostTask.fields.id.path]?.stringValue else { return nil }
            self.id = id
            type = json[path: HostTask.fields.type.path]?.stringValue ?? ""
        }
    }

    public init(
        task: HostTask? = nil, desired: HostState? = nil, reportedRunning: HostState? = nil,
        isClusterInitialized: Bool = false
    ) {
        self.task = task
        self.desired = desired
        self.reportedRunning = reportedRunning
        self.isClusterInitialized = isClusterInitialized
    }

    public init(_ machine: HostMachine) {
        self.init(
            task: machine.task, desired: machine.desired, reportedRunning: machine.running,
            isClusterInitialized: Self.reportsInitializedCluster(machine))
        guard task == nil else { return }
        unknownTask = machine.json[path: HostMachine.fields.task.path].flatMap(UnknownTask.init(json:))
    }

    /// Returns the spec with the images of the host's architecture.
    public func on(_ architecture: Architecture) -> HostSpec {
        var spec = self
        spec.task?.target = task?.target?.on(architecture)
        spec.desired = desired?.on(architecture)
        return spec
    }

    /// Whether the cluster is known to exist. After the pivot, the task's parameters say so. Before it, the only
    /// evidence is this host's own status: it has finished the task, or refused an earlier attempt.
    private static func reportsInitializedCluster(_ machine: HostMachine) -> Bool {
        guard let task = machine.task else { return false }
        if task.parameters.isClusterInitialized { return true }
        guard let status = machine.taskStatus else { return false }
        return status.reason == .clusterAlreadyInitialized
            || (status.id == task.id && status.phase == .done)
    }
}
