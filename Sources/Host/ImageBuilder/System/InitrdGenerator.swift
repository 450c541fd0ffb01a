import CorbelAPI

/// The program with which a system makes its initrd.
///
/// The initrd that an image comes with may suit only the machine that built it, or mount the root in another way. The
/// new one has the drivers for all machines, SquashFS, and the drivers of watchdogs.
enum InitrdGenerator: String, CaseIterable {
    // Kairos has both on Debian and Ubuntu, and maintains only dracut's configuration.
    case dracut
    case initramfsTools = "mkinitramfs"

    /// Where GRUB's script looks for the initrd.
    private static let path = "/boot/initrd.img"
    /// The modules that every initrd has. An installer needs the first four. The last two find the watchdog of
    /// Intel's chipsets.
    static let modules: [String] =
        ["squashfs", "loop", "isofs", "sr_mod"] + (Architecture.local == .amd64 ? ["lpc_ich", "i2c_i801"] : [])

    /// What an initrd needs to start a slot without its own init: programs by their names, and a script.
    private static let slotFiles = ["blkid", "cat", "grep", "switch_root", "/usr/lib/corbel/start-slot"]

    /// With `panic`, a signed initrd offers no shell even if the kernel has lost its arguments.
    private static func hook(modules: [String], files: [String], isSigned: Bool) -> String {
        """
        #!/bin/sh
        [ "$1" != prereqs ] || exit 0
        . /usr/share/initramfs-tools/hook-functions
        copy_modules_dir kernel/drivers/watchdog
        manual_add_modules \(modules.joined(separator: " "))
        \(isSigned ? #"echo panic=10 > "$DESTDIR/conf/conf.d/zz-corbel-signed""# : "")
        for file in \(files.joined(separator: " ")); do
            copy_exec "$(command -v "$file" || echo "$file")" || exit
        done

        """
    }

    static func find(in tree: RootTree) async throws -> InitrdGenerator? {
        for generator in allCases where try await tree.hasProgram(generator.rawValue) { return generator }
        return nil
    }

    /// The kernel arguments with which an initrd that fails restarts the machine. For initramfs-tools, the `panic` of
    /// GRUB's script does so.
    var kernelArguments: [String] { self == .dracut ? ["rd.shell=0", "rd.emergency=reboot", "rd.timeout=180"] : [] }

    /// Replaces the initrds of a tree.
    func generate(for kernel: Kernel, in tree: RootTree, isSigned: Bool) async throws {
        for name in try await tree.names(in: "/boot") where name.hasPrefix("initr") {
            try await tree.remove("/boot/\(name)")
        }
        try await tree.makeDirectory("/var/tmp")
        var (modules, files) = (Self.modules, Self.slotFiles)
        if isSigned { (modules, files) = (modules + ["dm_verity"], files + SecureBootSetup.initrdFiles) }
        // Debian's own script for mdadm calls rm, which an initrd without BusyBox lacks.
        if try await tree.hasProgram("mdadm") { (modules, files) = (modules + ["raid1"], files + ["mdadm", "rm"]) }
        switch self {
        case .dracut:
            let drivers = (modules + ["=drivers/watchdog"]).joined(separator: " ")
            files.append("chroot")
            // Kairos' immucore would look for Kairos' partitions, and never mount the slot.
            try await tree.run([
                "dracut", "--no-hostonly", "--no-hostonly-cmdline", "--reproducible", "--omit", "immucore",
                "--install", files.joined(separator: " "), "--add-drivers", drivers, Self.path, kernel.release,
            ])
        case .initramfsTools:
            let hook = Self.hook(modules: modules, files: files, isSigned: isSigned)
            try await tree.write(SystemFile("/etc/initramfs-tools/hooks/corbel", Array(hook.utf8), mode: 0o755))
            // The defaults may describe the disks and the swap space of this machine.
            try await tree.write("MODULES=most\nRESUME=none\n", to: "/etc/initramfs-tools/conf.d/zz-corbel")
            try await tree.run(["mkinitramfs", "-o", Self.path, kernel.release])
        }
    }
}
