import CloudConfig
public import CorbelAPI
import Digests
public import Effects
import HostDisk
import ImageFormat
public import PKI

/// Makes what new hosts start from: installers, the user data of sites, and disks of virtual machines.
///
/// Each output appears only when it is complete, and only its owner can read it, since user data has secrets.
public struct MediaBuilder: Sendable {
    /// The format of a disk's file.
    public enum DiskFormat: String, Sendable, CaseIterable {
        case raw, qcow2
    }

    /// What a new host gets.
    public struct Host: Sendable {
        let system: String
        let userData: JSONValue
        let trustedKeys: [SignatureVerifier]
        let secureBootKeys: String?

        /// - Parameters:
        ///   - system: The path of the OS image for slot A.
        ///   - trustedKeys: The keys that may sign images, besides the one that has signed `system`.
        ///   - secureBootKeys: The absolute path of the directory with the keys for Secure Boot.
        public init(
            system: String, userData: JSONValue, trustedKeys: [SignatureVerifier], secureBootKeys: String? = nil
        ) {
            self.system = system
            self.userData = userData
            self.trustedKeys = trustedKeys
            self.secureBootKeys = secureBootKeys
        }
    }

    private let tools: RequiredTools
    private let files: any FileStore
    private let devices: any DeviceStore
    private let random: any RandomSource
    private let progress: @Sendable (String) -> Void

    public init(
        files: any FileStore, devices: any DeviceStore, commands: any CommandRunner, random: any RandomSource,
        progress: @escaping @Sendable (String) -> Void
    ) {
        tools = RequiredTools(commands: commands)
        self.files = files
        self.devices = devices
        self.random = random
        self.progress = progress
    }

    /// Writes a disk that boots with BIOS and UEFI.
    ///
    /// - Parameter size: The size of the disk in bytes. The file takes only the space that is used.
    public func writeDisk(for host: Host, size: Int64, format: DiskFormat, to output: String) async throws {
        try await tools.check(BootArea.programs + ["mke2fs", "debugfs"] + (format == .qcow2 ? ["qemu-img"] : []))
        let options = try HostUserData(host.userData).install
        if options.isMirrored {
            throw EffectError(.invalid, "install.mirror: a file is one disk. Remove the key, or use `corbel image iso`")
        }
        try await produce(output) { scratch, file in
            let content = try await content(of: host, slotSize: options.slotSize, scratch: scratch)
            let layout = try DiskLayout(
                diskSize: size, slotSize: options.slotSize, imageSize: content.system.byteCount,
                encryptsData: options.encryptsData)
            let raw = format == .raw ? file : "\(scratch)/disk.raw"
            try await tools.run("truncate", ["--size", "\(size)", raw])
            let writer = DiskWriter(
                path: raw, layout: layout, content: content, files: files, devices: devices, commands: tools.commands)
            try await writer.write(
                userData: host.userData, kernelArguments: options.kernelArguments, scratch: scratch, progress: progress)
            try await writer.commit(random: random)
            guard format == .qcow2 else { return }
            progress("converting the disk to qcow2")
            try await tools.run("qemu-img", ["convert", "-f", "raw", "-O", "qcow2", raw, file])
        }
    }

    /// Writes an installer that boots with BIOS and UEFI, from a CD and from a USB stick.
    ///
    /// - Parameters:
    ///   - bundle: The path of a bundle, whose images the installer puts into the cache of each host.
    ///   - cluster: The definition of a cluster, for hosts with local management.
    public func writeInstaller(
        for host: Host, bundle: String?, cluster: JSONValue? = nil, to output: String
    ) async throws {
        try await tools.check(BootArea.programs + ["grub-mkrescue", "mformat", "xorriso"])
        let options = try HostUserData(host.userData).install
        try options.diskSelector?.require(
            gigabytes: DiskLayout.minimumDiskSize(slotSize: options.slotSize) / 1_000_000_000)
        if let bundle, let entry = try await files.entry(at: bundle) {
            try HostUserData(host.userData).checkRoom(forBundle: Int64(entry.size))
        }
        try await produce(output) { scratch, file in
            let content = try await content(of: host, slotSize: options.slotSize, scratch: scratch)
            var own = content.mediumFiles
            own[DiskContent.clusterFile] = cluster?.encoded
            try await write(own, to: "\(scratch)/iso/corbel")
            for case (let name, let path?) in [(DiskContent.systemFile, host.system), (DiskContent.bundleFile, bundle)]
            {
                try await tools.run("ln", ["--symbolic", path, "\(scratch)/iso/corbel/\(name)"])
            }
            progress("writing the ISO")
            if let keys = secureBootKeys(of: host) { return try await keys.writeInstaller(in: scratch, to: file) }
            let script = PackageResources.initrd_sh + PackageResources.start_installer
            let archive = CpioArchive.containing(program: "start-installer", script)
            // A download overwrites this empty environment block of GRUB.
            let block = Array(("# GRUB Environment Block\n" + String(repeating: "#", count: 999)).utf8)
            try await write(
                ["start-installer": script, "start.cpio": archive, "site.env": block], to: "\(scratch)/iso/corbel")
            // After a network boot, GRUB adds these files to the initrd.
            var sizes = content.mediumFiles.mapValues(\.count)
            (sizes[DiskContent.systemFile], sizes["start-installer"]) = (Int(content.system.byteCount), script.count)
            let heads = sizes.map { ($0, CpioArchive.head(ofFile: "media/memory/corbel/\($0)", size: $1)) }
            try await write(Dictionary(uniqueKeysWithValues: heads), to: "\(scratch)/iso/heads")
            try await write(["grub.cfg": PackageResources.installer_grub_cfg], to: "\(scratch)/iso/boot/grub")
            // Level 3 allows files of more than 4 GiB. With HFS+, which only old Macs need, GRUB would prefer that.
            let arguments = [
                "--locales=", "--fonts=", "--themes=", "-o", file, "-volid", "CORBEL_INSTALLER", "-iso-level", "3",
                "-follow-links", "\(scratch)/iso", "--", "-hfsplus", "off",
            ]
            try await tools.run("grub-mkrescue", arguments)
        }
    }

    /// Writes the user data of a site as a volume with the label `cidata`, as cloud-init's NoCloud defines it.
    public func writeUserData(_ userData: JSONValue, to output: String) async throws {
        try await tools.check(["xorriso"])
        try await produce(output) { scratch, file in
            let document = Array("#cloud-config\n\(userData.prettyText)\n".utf8)
            try await write(["user-data": document, "meta-data": []], to: "\(scratch)/iso")
            let options = ["-as", "mkisofs", "-volid", "cidata", "-joliet", "-rational-rock"]
            try await tools.run("xorriso", options + ["-o", file, "\(scratch)/iso"])
        }
    }

    /// Returns the bytes that ``writeUserData(_:to:)`` writes.
    ///
    /// - Parameter scratch: A directory for temporary files.
    public func userDataISO(_ userData: JSONValue, scratch: String) async throws -> [UInt8] {
        let path = "\(scratch)/corbel-user-data-\(random.uuid()).iso"
        try await writeUserData(userData, to: path)
        do {
            let bytes = try await files.read(path, limit: 16 << 20)
            try await files.remove(path)
            return bytes
        } catch {
            try? await files.remove(path)
            throw error
        }
    }

    /// Checks the system now, rather than on a machine without a screen, and adds the boot loader.
    private func content(of host: Host, slotSize: Int64, scratch: String) async throws -> DiskContent {
        try HostUserData(host.userData).install.check(hasSecureBoot: host.secureBootKeys != nil)
        progress("checking \(host.system)")
        let image = try await ImageFile.read(at: host.system, files: files)
        let architecture = Architecture(rawValue: image.header.architecture) ?? .local
        try image.header.require(kind: .system, architecture: architecture.rawValue)
        try DiskLayout.check(slotSize: slotSize, imageSize: image.size)
        try image.verifyOwnSignature()
        try await image.verifyContent()
        var hash = SHA256Digest()
        for offset in stride(from: 0, to: image.size, by: 4 << 20) {
            hash.update(try await files.read(host.system, at: offset, count: 4 << 20))
        }
        var keys: [String: String] = [:]
        for key in host.trustedKeys + [image.signerKey].compactMap(\.self) { keys[key.keyID] = try key.pem.text }
        if keys.isEmpty {
            progress(
                "warning: the OS image is not signed and there is no --trusted-key, so hosts will accept any image")
        }
        progress("building the boot loader")
        let secureBoot = secureBootKeys(of: host)
        try await secureBoot?.checkForMedia(of: host.system, scratch: scratch)
        let loader = try await secureBoot?.bootLoader(forInstaller: false, scratch: scratch)
        return DiskContent(
            systemPath: host.system,
            system: SlotImage(version: image.header.version, digest: hash.prefixed, byteCount: image.size),
            bootAreas: try await BootArea.build(
                for: architecture, in: scratch, tools: tools, files: files, signedLoader: loader),
            trustedKeys: keys, userData: host.userData, hasSecureBoot: loader != nil)
    }

    private func secureBootKeys(of host: Host) -> SecureBootKeys? {
        host.secureBootKeys.map { SecureBootKeys(directory: $0, files: files, tools: tools) }
    }

    private func write(_ content: [String: [UInt8]], to directory: String) async throws {
        try await files.makeDirectory(directory, mode: 0o755)
        for (name, bytes) in content { try await files.writeDurably("\(directory)/\(name)", bytes, mode: 0o644) }
    }

    /// Calls `body` with a private directory next to `output` and a path in it, and moves that file to `output`.
    private func produce(
        _ output: String, _ body: (_ scratch: String, _ file: String) async throws -> Void
    ) async throws {
        guard try await !files.exists(output) else {
            throw EffectError(.alreadyExists, "\(output) exists already: name a new file, or remove this one first")
        }
        let scratch = "\(output).\(random.uuid().prefix(8)).tmp"
        try await files.makeDirectory(scratch, mode: 0o700)
        do {
            try await body(scratch, "\(scratch)/output")
            try await tools.run("chmod", ["600", "\(scratch)/output"])
            try await tools.run("mv", ["\(scratch)/output", output])
        } catch {
            try? await files.remove(scratch)
            throw error
        }
        try await files.remove(scratch)
    }
}
