import CorbelAPI
import Effects

/// A package that a system needs, with the files by which it is recognized.
struct SystemRequirement: Sendable {
    /// Programs by their names, units by their names, and other files by their paths.
    let parts: [String]
    let apt: String
    let zypper: String

    private init(_ parts: [String], apt: String, zypper: String? = nil) {
        self.parts = parts
        self.apt = apt
        self.zypper = zypper ?? apt
    }

    /// What Corbel's scripts and the agent call on every host.
    static let base: [Self] = [
        Self(["/sbin/init", "systemctl", "journalctl"], apt: "systemd-sysv", zypper: "systemd"),
        Self(["systemd-networkd.service", "networkctl"], apt: "systemd", zypper: "systemd-network"),
        Self(["systemd-resolved.service"], apt: "systemd-resolved", zypper: "systemd-network"),
        Self(["udevadm"], apt: "udev"),
        Self(["dbus.socket"], apt: "dbus", zypper: "dbus-1"),
        Self(["/bin/sh"], apt: "dash", zypper: "bash-sh"),
        Self(["chroot", "cp", "install", "sha256sum", "timeout"], apt: "coreutils"),
        Self(["sed"], apt: "sed"),
        Self(["grep"], apt: "grep"),
        Self(["find", "xargs"], apt: "findutils"),
        Self(["mount", "umount"], apt: "mount", zypper: "util-linux"),
        Self(["blkid", "mountpoint", "runuser", "switch_root", "unshare"], apt: "util-linux"),
        Self(["findmnt", "lsblk", "partx"], apt: "util-linux", zypper: "util-linux-systemd"),
        Self(["modprobe"], apt: "kmod"),
        Self(["debugfs", "dumpe2fs", "e2fsck", "mke2fs", "resize2fs"], apt: "e2fsprogs"),
        Self(["fsck.vfat"], apt: "dosfstools"),
        Self(["sfdisk"], apt: "fdisk", zypper: "util-linux"),
        Self(["ip"], apt: "iproute2"),
        Self(["chpasswd", "gpasswd", "groupadd", "useradd", "userdel", "usermod"], apt: "passwd", zypper: "shadow"),
        Self(["unix_chkpwd"], apt: "libpam-modules-bin", zypper: "pam"),
        Self(["getent"], apt: "libc-bin", zypper: "glibc"),
        Self(["update-ca-certificates"], apt: "ca-certificates"),
    ]

    /// What a machine in agent mode needs, whose boot, disks and network are not Corbel's.
    static let agentMode: [Self] =
        containers + [
            Self(["systemctl", "journalctl"], apt: "systemd"),
            Self(["conntrack"], apt: "conntrack", zypper: "conntrack-tools"),
        ]
        + base.filter { !Set($0.parts).isDisjoint(with: ["xargs", "mount", "modprobe", "ip", "useradd", "unshare"]) }

    /// What a system with containerd needs to run pods.
    static let containers: [Self] = [
        Self(["containerd.service"], apt: "containerd"),
        Self(["ctr"], apt: "containerd", zypper: "containerd-ctr"),
        Self(["runc"], apt: "runc"),
        Self(["iptables"], apt: "iptables"),
    ]

    /// What a system needs to verify its root, and to open encrypted data.
    static let secureBoot: [Self] = [
        Self(["cryptsetup", "veritysetup"], apt: "cryptsetup-bin", zypper: "cryptsetup"),
        Self(["gpgv"], apt: "gpgv", zypper: "gpg2"),
        Self(["systemd-cryptenroll"], apt: "systemd", zypper: "udev"),
        Self(["tpm2_dictionarylockout", "tpm2_pcrevent"], apt: "tpm2-tools", zypper: "tpm2.0-tools"),
        Self(["blkdiscard"], apt: "util-linux"),
    ]

    /// What a system with its own kubelet needs.
    static let kubernetes: [Self] = [
        Self(["kubelet.service"], apt: "kubelet"), Self(["kubeadm"], apt: "kubeadm"), Self(["kubectl"], apt: "kubectl"),
        Self(["etcdctl"], apt: "etcd-client", zypper: "etcdctl"),
    ]

    static let kernel = Self(
        ["a kernel with SquashFS and OverlayFS"], apt: "linux-image-\(Architecture.local.rawValue)",
        zypper: "kernel-default")
    static let initrd = Self(["mkinitramfs or dracut"], apt: "initramfs-tools", zypper: "dracut")

    /// Returns the requirements that a tree does not meet, each with only the parts that are missing.
    static func unmet(among requirements: [Self], in tree: RootTree) async throws -> [Self] {
        var unmet: [Self] = []
        for requirement in requirements {
            var missing: [String] = []
            for part in requirement.parts where try await !exists(part, in: tree) { missing.append(part) }
            if !missing.isEmpty { unmet.append(Self(missing, apt: requirement.apt, zypper: requirement.zypper)) }
        }
        return unmet
    }

    /// Returns the error that lists all that is missing, and the commands that install it.
    static func refusal(for unmet: [Self], of subject: String = "the image") -> EffectError {
        func packages(_ name: (Self) -> String) -> String { Set(unmet.map(name)).sorted().joined(separator: " ") }
        return EffectError(
            .invalid,
            "\(subject) lacks \(unmet.flatMap(\.parts).joined(separator: ", ")). Add the packages with "
                + "`apt-get install \(packages(\.apt))` or `zypper install \(packages(\.zypper))`")
    }

    private static func exists(_ part: String, in tree: RootTree) async throws -> Bool {
        if part.hasPrefix("/") { return try await tree.has(part) }
        if part.hasSuffix(".service") || part.hasSuffix(".socket") { return try await tree.hasUnit(part) }
        return try await tree.hasProgram(part)
    }
}
