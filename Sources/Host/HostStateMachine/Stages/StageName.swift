/// The boot stages and the periodic `reconcile` stage, with Kairos' names.
///
/// Kairos' install, upgrade and reset stages are rejected. Hosts write complete images, so those stages would never
/// run.
public enum StageName: String, Sendable, Hashable, CaseIterable {
    case rootfs, initramfs, boot, fs, network, reconcile

    /// The keys under `stages` that belong to the stage, in the order in which they run.
    var keys: [String] { ["\(rawValue).before", rawValue, "\(rawValue).after"] }
}
