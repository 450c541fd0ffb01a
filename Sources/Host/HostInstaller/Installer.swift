public import CloudConfig
import CloudConfigRunner
import CorbelAPI
public import Effects
import HostDisk
import HostStorage
import LocalHubs
public import Logging
import OCI
import PKI

/// Installs Corbel on the machine that it runs on: `corbel-agent install`.
///
/// The person in front of the machine may not know Corbel, so every outcome says what to do next.
public struct Installer: Sendable {
    /// The reason for which the installer has not touched any disk.
    private struct Refusal: Error, CustomStringConvertible {
        let description: String
    }

    /// What has been decided before anything is written.
    private struct Plan {
        let content: DiskContent
        let userData: JSONValue
        let host: HostUserData
        let disks: [MachineDisk]
        let mirror: DiskMirror?
        let layout: DiskLayout

        /// The device that is written.
        var path: String { mirror == nil ? disks[0].path : DiskMirror.path }
    }

    private static let scratch = "/run/corbel-install"

    private let medium: String
    private let files: any FileStore
    private let devices: any DeviceStore
    private let commands: any CommandRunner
    private let time: any TimeSource
    private let random: any RandomSource
    private let stages: HostStages
    private let say: @Sendable (String) -> Void

    /// - Parameters:
    ///   - medium: The installer's directory on its CD or USB stick.
    ///   - say: Shows a line to the person at the machine.
    public init(
        medium: String, files: any FileStore, devices: any DeviceStore, commands: any CommandRunner,
        time: any TimeSource, random: any RandomSource, logger: Logger, say: @escaping @Sendable (String) -> Void
    ) {
        self.medium = medium
        self.files = files
        self.devices = devices
        self.commands = commands
        self.time = time
        self.random = random
        stages = HostStages(files: files, commands: commands, logger: logger)
        self.say = say
    }

    /// Returns what the machine is to do next; `nil` if the installation was refused or has failed.
    public func run() async -> InstallOptions.Ending? {
        let planned: Plan?
        do {
            planned = try await plan()
        } catch {
            announce("NOTHING WAS INSTALLED, and no disk was changed.", "\(error)", Self.callForHelp)
            return nil
        }
        guard let planned else {
            announce("CORBEL IS ALREADY INSTALLED on this machine.", Self.instruction(for: .wait))
            return .wait
        }
        announce("Installing on:")
        MachineDisk.table(of: planned.disks).forEach(say)
        announce("This takes a few minutes. Please do not switch the machine off.")
        do {
            try await install(planned)
        } catch {
            let advice = "Switch the machine off and on again to repeat it. The USB stick or the disk may be broken."
            announce("THE INSTALLATION HAS FAILED.", "\(error)", advice, Self.callForHelp)
            return nil
        }
        if planned.host.registration.hubURL == nil, !planned.host.registration.isLocal {
            announce(
                "Before this machine starts at its site, plug in the site's USB stick or CD (cidata).",
                "Or pair it with a hub in its local UI, whose address its screen will show.")
        }
        announce("CORBEL IS NOW INSTALLED.", Self.instruction(for: planned.host.install.ending))
        return planned.host.install.ending
    }

    // MARK: Deciding

    /// Returns `nil` if the machine is installed already.
    private func plan() async throws -> Plan? {
        let content = try await content()
        let volume = try await CIDataVolume.find(files: files, commands: commands)
        let userData = try volume?.merged(over: content.userData) ?? content.userData
        if let volume { say("Using the site's settings from \(volume.device).") }
        let host = try HostUserData(userData)
        let search = DiskSearch(
            devices: devices, commands: commands, time: time, installationID: content.installationID, say: say)
        let found = try await search.choose(host.install, hasUEFI: try await hasUEFI(), without: volume?.device)
        switch found.choice {
        case .alreadyInstalled: return nil
        case .refuse(let reason), .missing(let reason):
            let table = found.disks.isEmpty ? [] : ["The disks of this machine:"] + MachineDisk.table(of: found.disks)
            throw Refusal(description: ([reason] + table).joined(separator: "\n"))
        case .install(let disks):
            try await checkHardware(with: disks[0], policy: host.install.minimumHardware)
            try await checkSecureBoot(for: host, content: content)
            let mirror = host.install.isMirrored ? DiskMirror(disks: disks, devices: devices, commands: commands) : nil
            if mirror != nil, (try? await commands.run(Command("mdadm", ["--version"]))) == nil {
                throw Refusal(description: "install.mirror needs the package mdadm in the installer's OS image.")
            }
            let layout = try DiskLayout(
                diskSize: mirror?.size ?? disks[0].size, sectorSize: disks[0].sectorSize,
                slotSize: host.install.slotSize, imageSize: content.system.byteCount,
                encryptsData: host.install.encryptsData)
            return Plan(content: content, userData: userData, host: host, disks: disks, mirror: mirror, layout: layout)
        }
    }

    private func hasUEFI() async throws -> Bool { try await files.exists("/sys/firmware/efi") }

    /// Returns what the installer carries, with the settings that its download has added.
    private func content() async throws -> DiskContent {
        var content = try await DiskContent(medium: medium, files: files)
        guard
            let site = try? JSONValue(
                parsing: try await files.read("\(medium)/\(DiskContent.siteFile)", limit: 1 << 20))
        else { throw EffectError(.corrupt, "the installer's files are damaged") }
        content.userData = HostUserData.merging(site["userData"] ?? [:], over: content.userData)
        content.installationID = site["installationID"]?.stringValue
        for text in site["trustedKeys"]?.stringList ?? [] {
            content.trustedKeys[try SignatureVerifier(pem: PEM(text: text)).keyID] = text
        }
        return content
    }

    private func checkHardware(with disk: MachineDisk, policy: InstallOptions.HardwarePolicy) async throws {
        let shortfalls = MinimumHardware.shortfalls(
            processors: String(repairing: try await files.read("/proc/cpuinfo", limit: 8 << 20)),
            memory: String(repairing: try await files.read("/proc/meminfo", limit: 1 << 20)), disk: disk)
        guard !shortfalls.isEmpty else { return }
        let text = (["This machine is below the minimum (install.minimumHardware)."] + shortfalls).joined(
            separator: "\n")
        guard policy == .warn else { throw Refusal(description: text) }
        announce("WARNING: \(text)")
    }

    /// The site's user data may have changed what the installer's author has checked.
    private func checkSecureBoot(for host: HostUserData, content: DiskContent) async throws {
        try host.install.check(hasSecureBoot: content.hasSecureBoot)
        guard host.install.encryptsData else { return }
        if let bundle = try await files.entry(at: "\(medium)/\(DiskContent.bundleFile)") {
            try host.checkRoom(forBundle: Int64(bundle.size))
        }
        guard try await files.exists("/dev/tpmrm0") else {
            throw Refusal(description: "install.encrypted_partitions needs a TPM 2.0. Turn it on in the firmware.")
        }
        for program in ["cryptsetup", "systemd-cryptenroll", "tpm2_dictionarylockout"]
        where (try? await commands.run(Command(program, ["--version"]))) == nil {
            throw Refusal(description: "install.encrypted_partitions needs \(program) in the installer's OS image.")
        }
    }

    // MARK: Writing

    private func install(_ plan: Plan) async throws {
        try await files.makeDirectory(Self.scratch, mode: 0o700)
        try await stages.run(.beforeInstall, userData: plan.userData)
        try await plan.mirror?.create()
        let writer = DiskWriter(
            path: plan.path, layout: plan.layout, content: plan.content, files: files, devices: devices,
            commands: commands)
        try await writer.write(
            userData: plan.userData, kernelArguments: plan.host.install.kernelArguments,
            isMirrored: plan.mirror != nil, scratch: Self.scratch
        ) { say("  \($0)") }

        // The kernel does not know the partitions before the disk is committed.
        let data = [
            "-t", "ext4", "-o", Self.loopOptions(plan.layout.firstData), plan.path, FirstBoot.dataDirectory,
        ]
        try await commands.output(of: "mount", data)
        let bundle = "\(medium)/\(DiskContent.bundleFile)"
        if try await files.exists(bundle) {
            try await PreloadedContent(dataDirectory: FirstBoot.dataDirectory, files: files)
                .load(bundle: bundle, time: time, random: random) { say("  copying \($0)") }
        }
        if plan.host.registration.isLocal {
            try await BundleInbox(dataDirectory: FirstBoot.dataDirectory, files: files).load(
                from: medium, commands: commands)
        }
        try await runStageInNewSystem(plan)
        try await stages.run(.afterInstall, userData: plan.userData)
        // A program that a stage has left running may keep the file system mounted elsewhere.
        try await commands.output(of: "sync", [])
        try await commands.output(of: "umount", [FirstBoot.dataDirectory])
        try await writer.commit(random: random)
        // The disks are complete, and the kernel also stops the array when the machine restarts.
        try? await plan.mirror?.stop()
        if try await hasUEFI() { await addBootEntry(for: plan.disks[0]) }
    }

    /// The disks of a mirror have the same partition IDs, so one entry starts either.
    private func addBootEntry(for disk: MachineDisk) async {
        do {
            try await commands.output(of: "/usr/lib/corbel/boot-loader", ["register", disk.path])
        } catch {
            announce(
                "WARNING: The firmware has no boot entry for Corbel: \(error)",
                "If the machine does not start, move this disk to the top of the firmware's boot order.")
        }
    }

    /// Runs `after-install-chroot` in slot A, with the directories that it has when it boots.
    private func runStageInNewSystem(_ plan: Plan) async throws {
        let stage = StageName.afterInstallChroot
        guard stage.keys.contains(where: { plan.host.cloudConfig["stages", $0] != nil }) else { return }
        let root = "\(Self.scratch)/slot"
        try await files.makeDirectory(root, mode: 0o700)
        let script = #"mount -t squashfs -o "ro,$1" "$2" "$3" && exec "$3/usr/lib/corbel/stages" enter "$4""#
        let words = [Self.loopOptions(plan.layout.slotA), plan.path, root, stage.rawValue]
        var command = Command("unshare", ["--mount", "sh", "-c", script, "sh"] + words, timeout: .seconds(3600))
        command.environment["CORBEL_NEXT_SLOT"] = Slot.a.rawValue
        let result = try await commands.run(command)
        guard result.isSuccess else { throw EffectError(.ioError, result.failureReason) }
    }

    private static func loopOptions(_ partition: Range<Int64>) -> String {
        "loop,offset=\(partition.lowerBound),sizelimit=\(partition.count)"
    }

    // MARK: Messages

    private static let callForHelp = "Please show this screen to the person who gave you the installer."

    private static func instruction(for ending: InstallOptions.Ending) -> String {
        switch ending {
        case .reboot: "The machine restarts in ten seconds. After that, remove the installer's USB stick or CD."
        case .poweroff: "The machine switches off in ten seconds. Then remove the installer's USB stick or CD."
        case .wait: "Remove the installer's USB stick or CD, and switch the machine off and on again."
        }
    }

    private func announce(_ lines: String...) {
        for line in [""] + lines { say(line) }
    }
}
