import CorbelAPI
import Effects
import HostDisk

extension BootArea {
    /// The programs that ``build(for:in:tools:files:signedLoader:)`` runs.
    static let programs = ["grub-mkimage", "mkfs.vfat", "mmd", "mcopy"]

    private static let grubDirectory = "/usr/lib/grub"
    /// What GRUB's script needs, and what a system's own `start.cfg` may use.
    private static let modules = [
        "part_gpt", "fat", "ext2", "squash4", "gzio", "xzio", "zstd", "normal", "configfile", "loadenv", "test", "true",
        "regexp", "echo", "linux", "boot", "probe", "sleep", "reboot", "halt", "ls", "cat", "minicmd",
    ]

    /// Builds GRUB for UEFI, and on x86-64 for BIOS, from the files of this machine, and the EFI system partition.
    ///
    /// - Parameter signedLoader: The GRUB for Secure Boot, which is then the only one that starts the disk.
    static func build(
        for architecture: Architecture, in scratch: String, tools: RequiredTools, files: any FileStore,
        signedLoader: [UInt8]? = nil
    ) async throws -> BootArea {
        let isARM = architecture == .arm64
        func grub(for target: String, with module: String) async throws -> [UInt8] {
            guard try await files.exists("\(grubDirectory)/\(target)/kernel.img") else {
                throw EffectError(
                    .notFound,
                    "this machine lacks GRUB for \(target). On Debian or Ubuntu, run: apt-get install "
                        + (isARM ? "grub-efi-arm64-bin:arm64" : "grub-pc-bin grub-efi-amd64-bin"))
            }
            let path = "\(scratch)/\(target)"
            try await tools.run("grub-mkimage", ["-O", target, "-p", "(,gpt1)/corbel", "-o", path, module] + modules)
            // The bound keeps all files within the part of the file system that is copied.
            return try await files.read(path, limit: fileSystemPrefix / 2)
        }
        var content = environmentFiles.map { (path: "corbel/\($0.key)", bytes: $0.value) }.sorted { $0.path < $1.path }
        let (loader, target) = isARM ? ("BOOTAA64", "arm64-efi") : ("BOOTX64", "x86_64-efi")
        if let signedLoader {
            content.append(("corbel/grub.cfg", SecureBootKeys.refusingScript))
            content.append(("EFI/BOOT/\(loader).EFI", signedLoader))
        } else {
            content.append(("corbel/grub.cfg", PackageResources.grub_cfg))
            content.append(("EFI/BOOT/\(loader).EFI", try await grub(for: target, with: "all_video")))
        }

        let partition = "\(scratch)/boot.fat"
        let kibibytes = "\(DiskLayout.boot.count / 1024)"
        try await tools.run("mkfs.vfat", ["-C", "-F", "32", "-s", "8", "-n", "CORBEL", partition, kibibytes])
        // To mtools, `@@` in a path starts an offset.
        func mtools(_ program: String, _ arguments: [String], input: [UInt8] = []) async throws {
            try await tools.run(
                Command(program, ["-i", "boot.fat"] + arguments, workingDirectory: scratch, input: input))
        }
        try await mtools("mmd", ["::/EFI", "::/EFI/BOOT", "::/corbel"])
        for (path, bytes) in content { try await mtools("mcopy", ["-", "::/\(path)"], input: bytes) }
        let fileSystem = try await files.read(partition, at: 0, count: fileSystemPrefix)
        if isARM { return BootArea(fileSystem: fileSystem) }
        let core = try await grub(for: "i386-pc", with: "biosdisk")
        return try BootArea(
            firstSector: try await files.read("\(grubDirectory)/i386-pc/boot.img", limit: DiskLayout.sectorSize),
            core: core, fileSystem: fileSystem)
    }
}
