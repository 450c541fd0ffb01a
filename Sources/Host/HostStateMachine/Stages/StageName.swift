/// The stages of a host's boot, and the one that runs regularly, with the names that Kairos documents.
///
/// Kairos' stages of an installation, an upgrade and a reset are refused: they would never run, since hosts write
/// complete images.
public enum StageName: String, Sendable, Hashable, CaseIterable {
    case rootfs, initramfs, boot, fs, network, reconcile

    /// The keys under `stages` that belong to the stage, in the order in which they run.
    var keys: [String] { ["\(rawValue).before", rawValue, "\(rawValue).after"] }
}
