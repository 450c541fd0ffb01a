public import CorbelAPI

/// The agent's report on its host: the parts of a HostMachine's status that this state machine knows.
public struct HostReport: Sendable, Hashable {
    public var task: HostTaskStatus?
    /// `nil` to keep the value that the HostMachine's status already has.
    public var running: HostState?
    public var booted: Slot
    public var committed: Slot
    public var slots: HostSlots
    public var failedImages: [String]
    public var fencingToken: FencingToken
    public var bootID: String
    /// The Kubernetes certificate that expires first; `nil` until the certificates have been checked.
    public var certificates: HostCertificates?
    /// For the EdgeHost: that the site's Kubernetes is down, and the progress of the latest repair.
    public var outage: HostOutage?
    public var repair: HostTaskStatus?
    /// The digest of the booted image while the host reaches the hub; `nil` keeps the value in the status.
    public var imageAtHub: String?
    /// Whether the booted slot is on trial. After the boot loader has fallen back, it is neither that nor committed.
    public var isOnTrial = false

    /// The slots, as the API shows them.
    public var slotStatus: SlotStatus {
        SlotStatus {
            $0.booted = booted
            $0.committed = committed
            $0.a = slots.a?.status
            $0.b = slots.b?.status
        }
    }

    /// Writes the report into the status and leaves all other fields as they are.
    public func write(into machine: inout HostMachine) {
        if let task { machine.taskStatus = task }
        if let running { machine.running = running }
        machine.failedImages = failedImages
        machine.slots = slotStatus
        machine.epoch = fencingToken.epoch
        machine.leaseTransitions = fencingToken.leaseTransitions
        machine.bootID = bootID
        if let imageAtHub { machine.imageAtHub = imageAtHub }
        if let certificates { machine.certificates = certificates }
    }
}
