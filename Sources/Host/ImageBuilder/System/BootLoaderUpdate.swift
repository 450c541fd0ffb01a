import CorbelAPI
import Effects
import HostDisk

/// Puts a boot loader for UEFI into an OS image. The script `boot-loader` installs it on the hosts that upgrade to that
/// image (`docs/decisions/boot-by-grub.md`).
struct BootLoaderUpdate {
    private static let directory = "/usr/lib/corbel/boot"

    let tree: RootTree

    /// Builds GRUB from the tree's own package, with the script inside, so that an update replaces a single file.
    ///
    /// - Returns: Whether the tree has GRUB.
    func addUnsigned() async throws -> Bool {
        let target = Architecture.local == .arm64 ? "arm64-efi" : "x86_64-efi"
        guard try await tree.hasProgram("grub-mkimage"), try await tree.hasProgram("tar"),
            try await tree.has("/usr/lib/grub/\(target)/kernel.img")
        else { return false }
        let scratch = "\(Self.directory)/parts"
        try await tree.write(SystemFile("\(scratch)/grub.cfg", PackageResources.grub_cfg))
        try await tree.write("normal (memdisk)/grub.cfg\n", to: "\(scratch)/first.cfg")
        // With a fixed time, the same package yields the same file, which hosts then do not install again.
        try await tree.run(["tar", "--create", "--mtime=@1", "--file", "\(scratch)/scripts", "-C", scratch, "grub.cfg"])
        let options = [
            "-O", target, "--memdisk", "\(scratch)/scripts", "--config", "\(scratch)/first.cfg", "-p", "(,gpt1)/corbel",
            "-o", "\(Self.directory)/grub.efi",
        ]
        try await tree.run(["grub-mkimage"] + options + BootArea.modules + ["memdisk", "tar", "all_video"])
        try await tree.remove(scratch)
        return true
    }

    /// Adds the GRUB of this machine, signed for the firmware.
    ///
    /// - Returns: Whether the keys include that of the firmware.
    func addSigned(with keys: SecureBootKeys, scratch: String) async throws -> Bool {
        guard try await keys.files.exists("\(keys.directory)/db.key") else { return false }
        try await keys.checkForBootLoaders()
        let loader = try await keys.bootLoader(forInstaller: false, scratch: scratch)
        try await tree.write(SystemFile("\(Self.directory)/signed-grub.efi", loader))
        return true
    }
}
