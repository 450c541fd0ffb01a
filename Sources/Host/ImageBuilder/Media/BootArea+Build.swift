import CorbelAPI
import Effects
import HostDisk

extension BootArea {
    /// The programs that ``build(for:in:tools:files:signedLoader:)`` runs.
    static let programs = ["grub-mkimage", "mkfs.vfat", "mmd", "mcopy"]

    private static let grubDirectory = "/usr/lib/grub"
    /// What GRUB's script needs, and what a system's own `start.cfg` may use.
    static let modules = [
        "part_gpt", "fat", "ext2", "squash4", "gzio", "xzio", "zstd", "normal", "configfile", "loadenv", "test", "true",
        "regexp", "echo", "linux", "boot", "probe", "sleep", "reboot", "halt", "ls", "cat", "minicmd",
    ]

    /// Builds GRUB for UEFI, and on x86-64 for BIOS, from the files of this machine, and the EFI system partition.
    /// Returns an area for each size of sectors.
    ///
    /// - Parameter signedLoader: The GRUB for Secure Boot, which is then the only one that starts the disk.
    static func build(
        for architecture: Architecture, in scratch: String, tools: RequiredTools, files: any FileStore,
        signedLoader: [UInt8]? = nil
    ) async throws -> [Int: BootArea] {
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

        func fileSystem(sectorSize: Int) async throws -> [UInt8] {
            // To mtools, `@@` in a path starts an offset, so the name is relative.
            let (name, kibibytes) = ("boot-\(sectorSize).fat", "\(DiskLayout.boot.count / 1024)")
            let geometry = ["-S", "\(sectorSize)", "-s", "\(4096 / sectorSize)"]
            var steps = [
                Command("mkfs.vfat", ["-C", "-F", "32", "-n", "CORBEL"] + geometry + [name, kibibytes]),
                Command("mmd", ["-i", name, "::/EFI", "::/EFI/BOOT", "::/corbel"]),
            ]
            steps += content.map { Command("mcopy", ["-i", name, "-", "::/\($0.path)"], input: $0.bytes) }
            for var step in steps {
                step.workingDirectory = scratch
                try await tools.run(step)
            }
            return try await files.read("\(scratch)/\(name)", at: 0, count: fileSystemPrefix)
        }

        let (small, large) = (DiskLayout.sectorSize, DiskLayout.largeSectorSize)
        var areas = [large: BootArea(fileSystem: try await fileSystem(sectorSize: large))]
        let usual = try await fileSystem(sectorSize: small)
        if isARM {
            areas[small] = BootArea(fileSystem: usual)
        } else {
            let core = try await grub(for: "i386-pc", with: "biosdisk")
            let firstSector = try await files.read("\(grubDirectory)/i386-pc/boot.img", limit: small)
            areas[small] = try BootArea(firstSector: firstSector, core: core, fileSystem: usual)
        }
        return areas
    }
}
