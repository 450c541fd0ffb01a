public import CorbelAPI

/// A change to a host that the Kubernetes distribution turns into a sequence of steps.
public enum HostProcedure: Sendable, Hashable {
    case bootstrap(HostState)
    /// Upgrades with the programs of the booted system, or with those of the new slot before that is booted.
    case upgradeKubernetes(from: HostState, to: HostState, fromNewSlot: Bool = false)
    /// Rolls back as far as possible. ``HostResult/cannotBeUndone`` lists what remains.
    case undoUpgrade(from: HostState, to: HostState)
}

/// When a configuration is applied.
public enum ConfigurationOccasion: Sendable, Hashable {
    /// The agent has started, or a postponed rendering is due. Settings that the booted system cannot apply are left
    /// to the current task. kubelet is restarted if its settings changed, since no later step does so.
    case start
    /// A task applies the configuration or rolls back to it. Fails as invalid if the booted system has a different
    /// Kubernetes version. kubelet reads changed settings at once if it is restarted here; otherwise a later step
    /// takes care of that.
    case task(restartsKubelet: Bool)
}

/// An action for the agent. Actions may be repeated after a crash, so each is idempotent.
public struct HostAction: Sendable, Hashable, Identifiable {
    public enum Operation: Sendable, Hashable {
        /// Appends to the journal and syncs it.
        case writeJournal(JournalEntry)
        /// Replaces the journal atomically.
        case rewriteJournal([JournalEntry])
        /// Downloads an image into the cache, resuming an earlier attempt.
        case downloadImage(reference: String, digest: String)
        /// Writes the downloaded image to a slot, reads it back, and labels the slot last.
        case writeSlot(SpareSlot, digest: String, version: String)
        /// Imports the container images of the slot that is not booted. If a Kubernetes version is given, first fails
        /// as invalid unless the slot has that version.
        case prepareSlot(kubernetesVersion: String?)
        case setBootVariables(BootWrite)
        /// Commits the booted slot with a single durable write.
        case commit(BootWrite)
        /// Fails as unavailable while etcd would lose its quorum without this host's member, and while that member
        /// may still be starting. A member that stays unhealthy does not hold the host back.
        case confirmEtcdQuorum
        case reboot
        /// Renders the files derived from the state's revision and the booted slot, and makes the running services
        /// use them.
        case applyConfiguration(HostState, at: ConfigurationOccasion)
        case restartServices([String])
        case runSteps(HostProcedure)
        /// Removes the etcd member with this ID, in hexadecimal. If a host is named, does nothing once the member is
        /// another host's.
        case removeEtcdMember(String, of: String?)
        /// Moves etcd's leadership to the member with this name, or to any suitable member if `nil`.
        case moveEtcdLeader(to: String?)
        /// Saves a snapshot for the EtcdSnapshot with this name. Before an upgrade, the host chooses the name and
        /// `before` is the ID of the upgrade task: a snapshot that an earlier attempt saved under the name is then
        /// kept, and this task's own is saved next to it.
        case snapshotEtcd(String, before: String?)
        /// Renews the Kubernetes certificates and makes the components that use them reload them. If a time is given,
        /// does so only if the first of them expires within it by the host's clock. Results in the certificate that
        /// then expires first.
        case renewCertificates(HostState, within: Duration?)
        /// Stops Kubernetes and wipes its data.
        case resetHost
        /// Forgets where the API servers of the site are. The hub tells the host where its next site is.
        case forgetSite
        /// Reports to the plane. Only the newest report counts.
        case report(HostReport)
        /// Requests a ``HostEvent/tick`` at an uptime, replacing any earlier request.
        case scheduleTick(at: Duration)
        /// Cancels a running action, which then fails as cancelled unless it finishes first.
        case cancel(HostAction.ID)
    }

    public let id: Int
    public let operation: Operation
}

/// The agent's report on its host: the parts of a HostMachine's status that this state machine knows.
public struct HostReport: Sendable, Hashable {
    public var task: HostTaskStatus?
    /// `nil` to keep the value that the plane already has.
    public var running: HostState?
    public var booted: Slot
    public var committed: Slot
    public var slots: HostSlots
    public var failedImages: [String]
    public var authority: FencingToken
    public var bootID: String
    /// The Kubernetes certificate that expires first; `nil` until the certificates have been checked.
    public var certificates: HostCertificates?

    /// Writes the report into the status and leaves all other fields as they are.
    public func write(into machine: inout HostMachine) {
        if let task { machine.taskStatus = task }
        if let running { machine.running = running }
        machine.failedImages = failedImages
        machine.json["status", "slots"] = slotsJSON
        machine.json["status", "epoch"] = JSONValue(authority.epoch)
        machine.json["status", "leaseTransitions"] = JSONValue(authority.leaseTransitions)
        machine.json["status", "bootID"] = .string(bootID)
        if let certificates { machine.certificates = certificates }
    }

    private var slotsJSON: JSONValue {
        var json: JSONValue = ["booted": .string(booted.rawValue), "committed": .string(committed.rawValue)]
        json["a"] = slots.a?.json
        json["b"] = slots.b?.json
        return json
    }
}

/// Identifies the leader that gives a task. A host refuses tasks with a lower token than it has seen. A higher epoch
/// outranks any number of lease transitions.
public struct FencingToken: Sendable, Hashable, Comparable {
    public var epoch: Int
    public var leaseTransitions: Int

    public init(epoch: Int = 0, leaseTransitions: Int = 0) {
        self.epoch = epoch
        self.leaseTransitions = leaseTransitions
    }

    init(of task: HostTask) {
        self.init(epoch: task.epoch, leaseTransitions: task.leaseTransitions)
    }

    public static func < (left: FencingToken, right: FencingToken) -> Bool {
        (left.epoch, left.leaseTransitions) < (right.epoch, right.leaseTransitions)
    }
}
