public import CorbelAPI

/// A change to a host that the Kubernetes distribution turns into a sequence of steps.
public enum HostProcedure: Sendable, Hashable {
    /// Initializes or joins a cluster. With `restore`, initializes it from what the host has prepared under that ID.
    case bootstrap(HostState, restore: String? = nil)
    /// Upgrades with the programs of the target before it becomes active, if it has another Kubernetes image or
    /// `fromNewSlot` is set. Otherwise upgrades with the active programs.
    case upgradeKubernetes(from: HostState, to: HostState, fromNewSlot: Bool = false)
    /// Activates the previous Kubernetes image, and rolls back as far as possible.
    /// ``HostResult/cannotBeUndone`` lists what remains.
    case undoUpgrade(from: HostState, to: HostState)
}

/// When a configuration is applied.
public enum ConfigurationOccasion: Sendable, Hashable {
    /// The agent has started, or a postponed rendering is due. Settings that the booted system cannot apply are left to
    /// the current task. The node service restarts if its settings have changed.
    case start
    /// A task applies the configuration or rolls back to it. Fails as `invalid` if the booted system has a different
    /// Kubernetes version. If `restartsNode` is false, a later step restarts the node service.
    case task(restartsNode: Bool)
    /// A repair applies the configuration or rolls back to it, as far as that is possible without an API server.
    case repair
}

/// A moment before or after the writing of the spare slot, at which the user's stages run. A host that joins a cluster
/// runs the install stages, and any other the upgrade stages.
public enum SlotOccasion: Sendable, Hashable {
    case beforeInstall, afterInstall, beforeUpgrade, afterUpgrade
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
        /// Downloads a Kubernetes image like `downloadImage`, and keeps it. Images that no slot names are removed,
        /// apart from the one with the digest `keeping`.
        case downloadKubernetes(reference: String, digest: String, keeping: String?)
        /// Imports the container images of a downloaded Kubernetes image. First fails as invalid unless that has this
        /// version.
        case prepareKubernetes(digest: String, version: String)
        /// Names the Kubernetes image that a slot activates when it boots.
        case selectKubernetes(digest: String, for: Slot)
        case agent(AgentOperation)
        /// Runs the state's stages for an occasion. After the writing, also makes them those of the spare slot.
        case runStages(SlotOccasion, of: HostState)
        case setBootVariables(BootWrite)
        /// Commits the booted slot with a single durable write.
        case commit(BootWrite)
        /// Fails as `unavailable` while the datastore would lose its quorum without this host's member, or while that
        /// member may still be starting. See ``DatastoreDowntimeCheck``.
        case confirmQuorum
        case reboot
        /// Activates the state's Kubernetes image, renders the files derived from its revision and the booted slot,
        /// and makes the running services use them. A task first tries the revision's site properties.
        case applyConfiguration(HostState, at: ConfigurationOccasion)
        /// Fetches the site properties with this ID from the hub, and tries them. For a host without a cluster.
        case applySite(String)
        /// Restarts these services in order, or the distribution's node service if the list is empty.
        case restartServices([String])
        case runSteps(HostProcedure)
        /// Removes the datastore member with this ID. Does nothing if `of` names a host, and the member now belongs to
        /// another one.
        case removeDatastoreMember(String, of: String?)
        /// Moves the datastore's leadership to the member with this name, or to any suitable member if `nil`.
        case moveDatastoreLeader(to: String?)
        /// Saves a snapshot of the datastore under this name. For an upgrade, `before` is the task's ID: an earlier
        /// attempt's snapshot of the same name is then kept, and the new one is saved next to it.
        case snapshotDatastore(String, before: String?)
        /// Renews the Kubernetes certificates and reloads the components that use them. If `within` is set, does so
        /// only if a certificate expires within that time by the host's clock. Sets ``HostResult/certificates``.
        case renewCertificates(HostState, within: Duration?)
        /// Stops Kubernetes and wipes its data.
        case resetHost
        /// Does the same for the restore with this ID, but keeps the datastore's data aside.
        case resetHostForRestore(String)
        /// Deletes the saved addresses of the site's API servers. The hub supplies those of the next site.
        case forgetSite
        /// Updates the status of the HostMachine. A newer report replaces an undelivered one.
        case report(HostReport)
        /// Requests a ``HostEvent/tick`` at an uptime, replacing any earlier request.
        case scheduleTick(at: Duration)
        /// Cancels a running action, which then fails as cancelled unless it finishes first.
        case cancel(HostAction.ID)
    }

    public let id: Int
    public let operation: Operation
}
