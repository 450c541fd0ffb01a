/// The stages of a host's life at which steps run, with the names that Kairos and Palette use.
public enum StageName: String, Sendable, Hashable, CaseIterable {
    case rootfs, initramfs, fs, network, boot
    case reconcile
    case beforeInstall = "before-install"
    case afterInstallChroot = "after-install-chroot"
    case afterInstall = "after-install"
    case beforeUpgrade = "before-upgrade"
    case afterUpgradeChroot = "after-upgrade-chroot"
    case afterUpgrade = "after-upgrade"
    case beforeReset = "before-reset"
    case afterResetChroot = "after-reset-chroot"
    case afterReset = "after-reset"

    /// Whether the stage prepares a system for its next boot, and so leaves the kernel and services alone.
    public var isChroot: Bool { [.afterInstallChroot, .afterUpgradeChroot, .afterResetChroot].contains(self) }

    /// The keys under `stages` that belong to the stage, in the order in which they run.
    public var keys: [String] { ["\(rawValue).before", rawValue, "\(rawValue).after"] }
}
