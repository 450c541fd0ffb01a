import Effects
import HostDisk
import ImageFormat

extension SecureBootKeys {
    /// What `signed-grub.cfg` needs. A signed GRUB can load no further modules. Debian's `linuxefi` would refuse every
    /// kernel without shim.
    private static let modules = [
        "memdisk", "tar", "pgp", "gcry_rsa", "gcry_sha256", "part_gpt", "fat", "squash4", "normal", "configfile",
        "loadenv", "test", "true", "regexp", "echo", "linux", "boot", "probe", "sleep", "reboot",
        "all_video",
    ]
    private static let installerModules = ["iso9660", "loopback", "search"]

    /// The script for a GRUB that is not signed, such as that for a BIOS, on the disk of a host with Secure Boot.
    static let refusingScript = Array(
        "echo 'Corbel: this disk needs UEFI with Secure Boot: turn that on in the firmware'\nsleep 60\nreboot\n".utf8)

    /// Throws unless this machine can sign a boot loader with these keys.
    func checkForBootLoaders() async throws {
        try await tools.check(["gpg", "gpg-agent", "grub-mkimage", "sbsign", "tar"])
        try await require(["system.asc", "db.key", "db.crt"])
        // Other versions leave the kernel's signature to shim or to the firmware, which do not know the system's key.
        let version = try await tools.run("grub-mkimage", ["--version"]).dropLast()
        guard version.split(separator: " ").contains(where: { $0.hasPrefix("2.06-13") }) else {
            throw EffectError(.invalid, "--secure-boot-keys: needs GRUB 2.06-13, not \(version): run this on Debian 12")
        }
    }

    /// Throws unless this machine can sign a boot loader with these keys, and that would start the system in `image`.
    func checkForMedia(of image: String, scratch: String) async throws {
        try await tools.check(["unsquashfs"])
        try await checkForBootLoaders()
        let (tree, file) = ("\(scratch)/signed", "boot/kernel.env")
        do {
            try await tools.run("unsquashfs", ["-no-xattrs", "-dest", tree, image, file, "\(file).sig"])
            try await gpg(["--verify", "\(tree)/\(file).sig", "\(tree)/\(file)"])
        } catch let error as EffectError {
            throw EffectError(
                .invalid,
                "\(image) is not signed with \(directory)/system.asc (\(error.message)): build it with the same "
                    + "--secure-boot-keys")
        }
    }

    /// Throws `invalid` for an architecture on which GRUB leaves the kernel's signature to the firmware.
    static func checkArchitecture(of header: ImageHeader) throws {
        guard header.architecture != "amd64" else { return }
        throw EffectError(.invalid, "--secure-boot-keys: supports only amd64, not \(header.architecture)")
    }

    /// Returns GRUB for UEFI with its scripts and the system's public key inside, signed for the firmware.
    func bootLoader(forInstaller: Bool, scratch: String) async throws -> [UInt8] {
        let place = "\(scratch)/" + (forInstaller ? "installer-grub" : "host-grub")
        try await files.makeDirectory(place, mode: 0o700)
        var scripts = ["grub.cfg": PackageResources.signed_grub_cfg, "slots.cfg": PackageResources.grub_cfg]
        if forInstaller { scripts["installer"] = [] }
        for (name, bytes) in scripts { try await files.writeDurably("\(place)/\(name)", bytes, mode: 0o644) }
        // With a user who has no password, nobody can enter GRUB's shell, even if the script cannot be read.
        let lock = Array("set superusers=nobody\nexport superusers\n".utf8)
        try await files.writeDurably("\(place)/lock", lock, mode: 0o644)
        try await exportPublicKey(to: "\(place)/key")
        let options = [
            "-O", "x86_64-efi", "--memdisk", "scripts", "-p", "(memdisk)/", "--config", "lock", "--pubkey", "key",
            "--disable-shim-lock",
            "-o", "grub",
        ]
        let modules = Self.modules + (forInstaller ? Self.installerModules : [])
        let steps: [(String, [String])] = [
            ("tar", ["--create", "--file", "scripts"] + scripts.keys.sorted()), ("grub-mkimage", options + modules),
            ("sbsign", ["--key", "\(directory)/db.key", "--cert", "\(directory)/db.crt", "grub"]),
        ]
        for (program, arguments) in steps { try await tools.run(Command(program, arguments, workingDirectory: place)) }
        return try await files.read("\(place)/grub.signed", limit: BootArea.fileSystemPrefix / 2)
    }

    /// Writes the directory `iso` of `scratch` as an installer that UEFI starts from a CD and from a USB stick.
    func writeInstaller(in scratch: String, to file: String) async throws {
        let loader = try await bootLoader(forInstaller: true, scratch: scratch)
        let options = [
            "-as", "mkisofs", "-o", file, "-volid", "CORBEL_INSTALLER", "-iso-level", "3", "-rational-rock",
            "-follow-links", "-append_partition", "2", "0xef", "efi.fat", "-e",
            "--interval:appended_partition_2:all::", "-no-emul-boot", "iso",
        ]
        let steps = [
            Command("mkfs.vfat", ["-C", "efi.fat", "4096"]),
            Command("mmd", ["-i", "efi.fat", "::/EFI", "::/EFI/BOOT"]),
            Command("mcopy", ["-i", "efi.fat", "-", "::/EFI/BOOT/BOOTX64.EFI"], input: loader),
            Command("xorriso", options, timeout: .seconds(3600)),
        ]
        for var step in steps {
            step.workingDirectory = scratch
            try await tools.run(step)
        }
    }
}
