import CorbelAPI
import Effects
import HTML
import OCI
import Reports
import VirtualMachines
import WebUI

/// Creates a virtual machine from a disk image or from an installer.
enum VirtualMachineForm {
    private enum Medium: String {
        case disk, installer, container
    }

    private static let media = [
        Choice(Medium.disk.rawValue, "A disk image", detail: "Raw, qcow2, VMDK or VHD. It is copied to the disk."),
        Choice(Medium.installer.rawValue, "An installer's ISO", detail: "It is in a CD drive, and the disk is blank."),
        Choice(
            Medium.container.rawValue, "A container disk",
            detail: "A container image. What the guest writes is lost at each stop."),
    ]

    static func page(_ context: PageContext) async throws -> any Page {
        let (frame, form) = (try await WorkloadFrame(context), context.form)
        let options = try await MachineOptions(at: frame.site)
        let html = form.render(submit: "Create", cancel: ConsolePath.virtualMachines(of: frame.cluster)) {
            HTML.card("Machine") {
                form.machineNameFields
                form.sizeFields(processors: 1, memoryMiB: 2048)
                form.select("firmware", "Firmware", VirtualMachine.Firmware.allCases.map { Choice($0.rawValue) })
                form.devicesField(.virtio, hint: "As with Windows' installer.")
            }
            HTML.card("Disk") { diskFields(options, form) }
            HTML.card("Networks", subtitle: options.networkHint) {
                HTML.fieldRow {
                    options.networkField("network", "First interface", value: .pod, in: form)
                    options.networkField("second-network", "Second interface", value: nil, in: form)
                }
            }
        }
        return frame.page("Create a virtual machine", content: html)
    }

    @HTMLBuilder private static func diskFields(_ options: MachineOptions, _ form: FormState) -> HTML {
        form.radios("medium", "Start from", media, value: (options.hasStorage ? Medium.disk : .container).rawValue)
        form.text(
            "image", "Image", hint: "A URL or a container image. Leave it empty to upload a file in the next step.",
            placeholder: "quay.io/containerdisks/debian:12")
        options.storageField("storage", "Storage class", in: form)
        if options.hasStorage {
            HTML.fieldRow {
                form.text("disk", "Disk in GiB", value: "20", kind: .number, hint: "Not for a container disk.")
                form.text("cd", "Space for the ISO in GiB", value: "8", kind: .number, hint: "Only for an installer.")
            }
        }
        form.text("key", "SSH public key", hint: "For the image's default user, if the image has cloud-init.")
    }

    static func submit(_ context: PageContext) async throws -> Submission {
        let frame = try await WorkloadFrame(context)
        let options = try await MachineOptions(at: frame.site)
        let machine = try machine(in: context.form, options, random: context.services.random)
        let upload = context.form["image"].isEmpty ? machine.disks.last?.claim : nil
        return Submission([.display(Unstructured(machine))]) { _ in
            try await frame.site.create(machine)
            let path = ConsolePath.virtualMachines(of: frame.cluster, machine.namespace, machine.name)
            return .redirect(upload.map { "\(path)/disks/\($0)" } ?? path, notice: "\(machine.name) is created.")
        }
    }

    private static func machine(
        in form: FormState, _ options: MachineOptions, random: any RandomSource
    ) throws -> VirtualMachine {
        // CDI labels pods with the names of the claims, which have a suffix.
        let name = try form.objectName("name", limit: MachineImport.nameLimit)
        var machine = VirtualMachine(namespace: try form.objectName("namespace"), name: name)
        try form.resize(&machine)
        try addDisks(of: form, to: &machine, options, suffix: random.nameSuffix())
        guard let firmware = VirtualMachine.Firmware(rawValue: form["firmware"]) else {
            throw FormError("Choose BIOS or UEFI.", field: "firmware")
        }
        let isPersistent = machine.disks.contains { $0.claim != nil }
        guard firmware == .bios || !isPersistent || options.hasDefaultClass else {
            throw FormError(
                "UEFI keeps its variables in the default StorageClass, and the site has none.", field: "firmware")
        }
        machine.setFirmware(firmware, keepsVariables: isPersistent)
        for network in try ["network", "second-network"].compactMap({ try options.network($0, in: form) }) {
            machine.addInterface(to: network, macAddress: random.macAddress())
        }
        try machine.checkNetworks()
        if let key = form.nonEmpty("key") {
            guard ["ssh-", "ecdsa-", "sk-"].contains(where: key.hasPrefix) else {
                throw FormError("Enter a public key, such as the line in id_ed25519.pub.", field: "key")
            }
            machine.authorize(sshKey: key)
        }
        return machine
    }

    private static func addDisks(
        of form: FormState, to machine: inout VirtualMachine, _ options: MachineOptions, suffix: String
    ) throws {
        let (source, devices) = (try source(in: form), form.devices)
        guard let medium = Medium(rawValue: form["medium"]) else { throw FormError("Choose one.", field: "medium") }
        guard medium != .container else {
            guard case .containerImage(let image) = source else {
                throw FormError("A container disk needs the name of a container image.", field: "image")
            }
            return machine.addContainerDisk(image, devices: devices)
        }
        let storage = try options.storage("storage", in: form)
        machine.addDisk(
            from: medium == .disk ? source : .blank, gibibytes: try form.gibibytes("disk"), on: storage, suffix: suffix,
            devices: devices)
        if medium == .installer {
            machine.addDisk(
                from: source, gibibytes: try form.gibibytes("cd"), on: storage, suffix: suffix, devices: nil)
        }
    }

    private static func source(in form: FormState) throws -> DiskSource {
        guard let image = form.nonEmpty("image") else { return .upload }
        if let url = image.wholeMatch(of: /https?:\/\/([^\/\s]+)\/\S+/) {
            guard !url.1.contains("@") else {
                throw FormError("Leave out the password: everybody who sees the machine sees its URL.", field: "image")
            }
            return .url(image)
        }
        guard image.wholeMatch(of: #/(?i)[^:]*\.(img|iso|qcow2|raw|vmdk|gz|xz)/#) == nil else {
            throw FormError("To upload a file, leave this empty: the next step asks for it.", field: "image")
        }
        guard ImageReference(image) != nil else {
            throw FormError("Enter the name of a container image, or a URL that starts with https://.", field: "image")
        }
        return .containerImage(image)
    }
}
