import CorbelAPI
import HostStateMachine

/// The part of a machine that survives a power cut: two slots, the boot loader's blocks, the agent's journal, and
/// whether Kubernetes has been set up.
struct SimulatedDisk {
    var slots: HostSlots
    var blocks = BootBlocks.initial(committed: .a)
    var journal: [UInt8] = HostJournal.encode([.committed(.a)])
    /// Whether the host has joined a cluster, so that its services start at boot.
    var isMember = false
    /// The `SimulatedSite.incarnation` that the host joined. A later one rejects the host's certificates.
    var siteIncarnation = 0
    var hasDatastoreMember = false
    var agentImages = SimulatedAgentImages()
    /// Whether the host can find the API servers of its site.
    var knowsSite = true
    /// The Kubernetes version that was set up last, whichever slot is booted; empty if there is none.
    var kubernetes = ""
    /// Whether a step that changes Kubernetes stopped halfway, so that kubelet does not run.
    var hasPartialUpgrade = false

    /// The earliest expiry of the control-plane certificates, and the expiry of the kubelet's certificate.
    var certificatesExpiry = Timestamp(microseconds: .max)
    var kubeletCertificateExpiry = Timestamp(microseconds: .max)

    /// Creates the disk of a newly installed machine.
    init(image: SlotContent) { slots = HostSlots(a: image) }

    /// Returns the digest of a slot's content; `nil` if the slot is empty or incomplete.
    func digest(of slot: Slot) -> String? { slots[slot].flatMap { $0.isComplete ? $0.digest : nil } }

    /// Writes a copy of the boot variables; a torn write replaces only half of it.
    mutating func apply(_ write: BootWrite, isTorn: Bool) {
        // If the other copy is damaged, a torn write would leave no valid one. No code survives that double fault.
        guard isTorn, !blocks.isDamaged else { return blocks.apply(write) }
        let half = BootVariables.blockSize / 2
        let old = write.copy == 0 ? blocks.first : blocks.second
        let torn = Array(write.bytes.prefix(half)) + old.dropFirst(half)
        blocks =
            write.copy == 0
            ? BootBlocks(first: torn, second: blocks.second) : BootBlocks(first: blocks.first, second: torn)
    }

    /// Corrupts a stored part; `choice` selects the byte.
    mutating func corrupt(_ part: StoredPart, inUse: Slot, choice: Int) {
        switch part {
        case .variables:
            guard !blocks.isDamaged else { return }
            var copies = [blocks.first, blocks.second]
            copies[choice % 2][choice % BootVariables.blockSize] ^= 0x10
            blocks = BootBlocks(first: copies[0], second: copies[1])
        case .journal: if !journal.isEmpty { journal[choice % journal.count] ^= 0x10 }
        case .slot:
            let spare = inUse.other
            if blocks.current?.committed != spare { slots[spare]?.isComplete = false }
        }
    }

    mutating func setUp(_ state: HostState) {
        kubernetes = state.kubernetesVersion
        hasPartialUpgrade = false
    }

    mutating func wipeKubernetes() {
        isMember = false
        hasDatastoreMember = false
        kubernetes = ""
        hasPartialUpgrade = false
        certificatesExpiry = Timestamp(microseconds: .max)
        kubeletCertificateExpiry = Timestamp(microseconds: .max)
    }

    mutating func append(_ entry: JournalEntry, isTorn: Bool) {
        let line = HostJournal.encode([entry])
        journal += isTorn ? Array(line.prefix(line.count / 2)) : line
    }

    mutating func write(_ content: SlotContent, to slot: Slot, isTorn: Bool) {
        var written = content
        written.isComplete = !isTorn
        slots[slot] = written
    }
}
