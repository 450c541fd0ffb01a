import CorbelAPI

/// How a host is installed: the key `install` of its user data, with the names that Kairos and Palette use.
public struct InstallOptions: Sendable, Hashable {
    /// What the machine does when the installation is complete.
    public enum Ending: String, Sendable {
        case reboot, poweroff, wait
    }

    /// What the installer does on a machine that is below the minimum hardware.
    public enum HardwarePolicy: String, Sendable, CaseIterable {
        case warn, refuse
    }

    /// The disks to install on, such as `/dev/sda` or links in `/dev/disk`: none, one, or the two of a mirror.
    public var devices: [String] = []
    /// Describes those disks in place of ``devices``. Without either, the machine must have no other built-in disks.
    public var diskSelector: DiskSelector?
    /// Whether two disks are kept identical, so that the host runs and boots with either.
    public var isMirrored = false
    /// Whether a disk that contains data may be erased.
    public var erases = false
    public var minimumHardware = HardwarePolicy.warn
    /// The size of each slot in bytes, a multiple of 1 MiB.
    public var slotSize: Int64 = 8192 << 20
    /// The arguments that the kernel of every system of this host gets.
    public var kernelArguments = ""
    /// Whether the data partition is encrypted with a key in the TPM.
    public var encryptsData = false
    /// The paths of `bind_mounts` that the host keeps in addition to the defaults.
    public var persistentPaths: [String] = []
    public var ending = Ending.reboot
    /// The keys that have no effect, each as `path: reason`.
    public var warnings: [String] = []

    private static let keys = [
        "device", "erase", "minimumHardware", "system", "grub_options", "reboot", "poweroff", "encrypted_partitions",
        "bind_mounts", "diskSelector", "mirror",
    ]
    /// The name of the data partition, and those of the partitions of Kairos whose content it has.
    private static let dataPartitions = ["CORBEL_DATA", "COS_OEM", "COS_PERSISTENT"]
    /// The keys of Kairos and Palette that a host works without, with the reasons.
    private static let ignoredKeys = [
        "auto": "the installer always runs unattended",
        "extra-dirs-rootfs": "create the directories in the OS image",
        "cosign": "images are verified with the host's trusted keys",
        "verify": "images are verified with the host's trusted keys",
        "partitions": "the data partition is ext4, and fills the disk",
        "grub-entry-name": "GRUB has no menu",
        "force": "install.erase allows a disk that contains data",
        "env": "set variables in the commands that need them",
        "allow-insecure-registries": "the installer contains its OS image",
        "nousers": "a host needs no user",
        "passive": "both slots have the size in install.system.size",
        "recovery-system": "there is no recovery system besides the other slot",
    ]
    /// The keys of Kairos and Palette without which a host would not be what the user expects, with the reasons.
    private static let refusedKeys = [
        "extra-partitions": "the data partition takes the rest of the disk; use a directory on it, or another disk",
        "bundles": "the OS image is read-only; add the software to its Containerfile",
        "no-format": "the installer always creates the partitions",
        "ephemeral_mounts": "list a tmpfs under `mounts`",
        "ssh_hardening": "set `ssh_pwauth: false` to allow only SSH keys",
        "source": otherSource, "image": otherSource,
    ]
    private static let otherSource = "the installer contains its OS image; choose it with `corbel image iso --os-image`"

    /// Creates the defaults.
    public init() {}

    /// Reads the value of `install`, and adds an error for each invalid key.
    init(_ json: JSONValue, _ errors: inout [FieldError]) {
        guard !json.isNull else { return }
        var json = json
        // Kairos takes `system.size: 1` for `system: {size: 1}`. A key that is given in both forms stays an error.
        for (key, value) in json.objectValue ?? [:] {
            let path = key.split(separator: ".", maxSplits: 1).map(String.init)
            guard path.count == 2, let parent = (json[path[0]] ?? [:]).objectValue, parent[path[1]] == nil else {
                continue
            }
            json[key] = nil
            json[path: path] = value
        }
        let install = FieldReader(json: json, path: "install")
        install.rejectUnknownKeys(Self.keys, besides: Array(Self.ignoredKeys.keys) + Self.refusedKeys.keys, &errors)
        for (key, value) in json.objectValue ?? [:] where ![.null, false, []].contains(value) {
            if let reason = Self.ignoredKeys[key] { warnings.append("install.\(key): has no effect: \(reason)") }
            if let reason = Self.refusedKeys[key] { errors.append(.forbidden("install.\(key)", reason)) }
        }
        readDisk(install, &errors)
        readKernelArguments(install, &errors)
        let mounts = PersistentPaths(json["bind_mounts"], field: "install.bind_mounts")
        persistentPaths = mounts.paths
        errors += mounts.errors
        warnings += mounts.mountPoints.map { "install.bind_mounts: each OS image needs the directory \($0)" }
        if let text = install.text("minimumHardware", &errors) {
            if let policy = HardwarePolicy(rawValue: text) {
                minimumHardware = policy
            } else {
                let supported = HardwarePolicy.allCases.map(\.rawValue)
                errors.append(.notSupported("install.minimumHardware", .string(text), supported: supported))
            }
        }
        switch (install.flag("reboot", &errors), install.flag("poweroff", &errors)) {
        case (true?, true?): errors.append(.forbidden("install.poweroff", "set either this or install.reboot"))
        case (_, true?): ending = .poweroff
        case (false?, _): ending = .wait
        default: break
        }
    }

    /// Throws the `StatusError` `invalid` for an option that would have no effect with this kind of boot loader.
    public func check(hasSecureBoot: Bool) throws {
        if hasSecureBoot, !kernelArguments.isEmpty {
            throw StatusError(
                .invalid,
                "install.grub_options.extra_cmdline: with Secure Boot, \"\(kernelArguments)\" has to be signed: "
                    + "move it to --kernel-arguments of `corbel image build`")
        }
    }

    private mutating func readDisk(_ install: FieldReader, _ errors: inout [FieldError]) {
        isMirrored = install.flag("mirror", &errors) ?? false
        diskSelector = install.child("diskSelector").map { DiskSelector($0, &errors) }
        if let device = install.child("device"), device.json != "auto" { readDevices(device, &errors) }
        erases = install.flag("erase", &errors) ?? false
        for name in install.texts("encrypted_partitions", &errors) {
            encryptsData = true
            if Self.dataPartitions.contains(name) { continue }
            errors.append(.notSupported("install.encrypted_partitions", .string(name), supported: Self.dataPartitions))
        }
        if let system = install.child("system") {
            system.rejectUnknownKeys(["size"], besides: ["source", "uri"], &errors)
            errors += ["source", "uri"].compactMap(system.child).map { .forbidden($0.path, Self.otherSource) }
            if let size = system.integer("size", 16...65_536, &errors) { slotSize = Int64(size) << 20 }
        }
    }

    private mutating func readDevices(_ device: FieldReader, _ errors: inout [FieldError]) {
        for entry in device.json.arrayValue == nil ? [device] : device.items(&errors) {
            guard let path = entry.text(&errors) else { continue }
            devices.append(path)
            let isPartition = path.contains(/(-part|^\/dev\/((s|v|xv)d[a-z]+|(nvme|mmcblk)\w+p))[0-9]+$/)
            if path.wholeMatch(of: /\/dev\/(disk\/by-(id|path)\/)?[^\/\s]+/) == nil || isPartition {
                let detail = "must be a whole disk in /dev/disk/by-path or /dev/disk/by-id, or one such as /dev/sda"
                errors.append(.invalid(entry.path, entry.json, detail))
            }
        }
        if diskSelector != nil {
            errors.append(.forbidden(device.path, "set either this or install.diskSelector"))
        } else if devices.count != (isMirrored ? 2 : 1) || Set(devices).count < devices.count {
            errors.append(
                .invalid(
                    device.path, device.json, "must be one disk, or with install.mirror a list of two different ones"))
        }
    }

    private mutating func readKernelArguments(_ install: FieldReader, _ errors: inout [FieldError]) {
        guard let options = install.child("grub_options") else { return }
        for (key, field) in options.fields(&errors) where key != "extra_cmdline" {
            warnings.append("\(field.path): has no effect: GRUB has no menu, and takes only extra_cmdline")
        }
        guard let text = options.text("extra_cmdline", &errors) else { return }
        let words = text.split(whereSeparator: \.isWhitespace)
        kernelArguments = words.joined(separator: " ")
        let field = "install.grub_options.extra_cmdline"
        let isPlain = kernelArguments.utf8.allSatisfy { (32..<127).contains($0) && !#""'\"#.utf8.contains($0) }
        if !isPlain || kernelArguments.count > 1024 {
            errors.append(.invalid(field, .string(text), "must be up to 1024 ASCII characters, without quotes or \\"))
        }
        if words.contains(where: { word in ["root=", "init=", "rdinit=", "corbel."].contains { word.hasPrefix($0) } }) {
            errors.append(
                .invalid(field, .string(text), "must not set root, init, rdinit or corbel.*, which start the host"))
        }
    }
}

extension HostUserData {
    /// Throws the `StatusError` `invalid` if a bundle of `size` bytes does not fit into slot B, where data waits to be
    /// encrypted.
    public func checkRoom(forBundle size: Int64) throws {
        // A local hub gets a copy of its own, and the file system takes up to a tenth.
        let copies: Int64 = registration.isLocal ? 2 : 1
        let needed = size * copies / 9 * 10
        guard install.encryptsData, needed > install.slotSize else { return }
        throw StatusError(
            .invalid,
            "install.system.size is \(install.slotSize >> 20) MiB, but with install.encrypted_partitions the bundle "
                + "has to fit into a slot: set more than \(needed >> 20)")
    }
}
