import CorbelAPI
import Effects
import HTML
import Reports
import VirtualMachines
import WebUI

/// The storage and the networks that a site has for virtual machines, as fields of a form.
struct MachineOptions: Sendable {
    /// Empty without CDI.
    private let storage: [DiskStorage]
    /// The NetworkAttachmentDefinitions, as `NAMESPACE/NAME`.
    private let attachments: [String]
    let hasDefaultClass: Bool

    init(at site: SiteClient) async throws {
        async let classes = site.list(.storageClass)
        async let profiles = site.listIfServed(.storageProfile)
        async let attachments = site.listIfServed(.networkAttachment)
        // Each field repeats these lists, which an untrusted site has sent.
        let bounded = { (objects: [Unstructured]) in
            objects.filter { $0.name.utf8.count + $0.namespace.utf8.count <= 320 }.prefix(200).map(\.self)
        }
        let known = bounded(try await classes)
        storage = try await profiles.map { DiskStorage.all(of: known, profiles: $0) } ?? []
        hasDefaultClass = known.contains { item in
            DiskStorage.defaultAnnotations.contains { item.annotation($0) == "true" }
        }
        self.attachments = bounded(try await attachments ?? []).map { "\($0.namespace)/\($0.name)" }
    }

    var hasStorage: Bool { !storage.isEmpty }

    func storageField(_ name: String, _ label: String, hint: String = "", in form: FormState) -> HTML {
        let choices = storage.map {
            Choice($0.className, "\($0.className) (\($0.isShared ? "live migration" : "no live migration"))")
        }
        return hasStorage ? form.select(name, label, choices, hint: hint) : HTML.notice(Self.noStorage, .warning)
    }

    func storage(_ name: String, in form: FormState) throws -> DiskStorage {
        guard let chosen = storage.first(where: { $0.className == form[name] }) else {
            let known = storage.map(\.className).joined(separator: ", ")
            throw FormError(hasStorage ? "Choose one of \(known)." : Self.noStorage, field: name)
        }
        return chosen
    }

    private static let noStorage = "Persistent disks need CDI and a StorageClass in the cluster's profiles."

    func networkField(
        _ name: String, _ label: String, value: VirtualMachine.Network?, hint: String = "", in form: FormState
    ) -> HTML {
        var (selected, known) = (value == nil ? "none" : "pod", attachments)
        if case .attachment(let attachment) = value {
            selected = attachment
            if !known.contains(attachment) { known.append(attachment) }
        }
        let choices = [Choice("pod", "Pod network (NAT)")] + known.map { Choice($0) } + [Choice("none", "None")]
        return form.select(name, label, choices, value: selected, hint: hint)
    }

    /// Says how to get a choice if there is only the pod network.
    var networkHint: String {
        attachments.isEmpty ? "For a port on the site's network, add Multus and a NetworkAttachmentDefinition." : ""
    }

    /// Returns `nil` for no network.
    func network(
        _ name: String, in form: FormState, current: VirtualMachine.Network? = nil
    ) throws -> VirtualMachine.Network? {
        switch form[name] {
        case "none": return nil
        case "pod": return .pod
        case let chosen where attachments.contains(chosen) || current == .attachment(chosen): return .attachment(chosen)
        case let chosen: throw FormError("The site has no network \"\(chosen)\". Choose one of the list.", field: name)
        }
    }
}

extension VirtualMachine {
    /// - Throws: ``FormError`` if KubeVirt would refuse the interfaces.
    func checkNetworks() throws {
        guard interfaces.count(where: { $0.network == .pod }) <= 1 else {
            throw FormError("Only one interface can be in the pod network.")
        }
    }
}

extension RandomSource {
    func macAddress() -> String { VirtualMachine.macAddress(random: bytes(5)) }

    func nameSuffix() -> String { String(uuid().prefix(5)) }
}

extension FormState {
    /// Returns a positive number; `nil` if the field is empty.
    func number(_ field: String, in range: ClosedRange<Int>) throws -> Int? {
        guard let value = try integer(field) else { return nil }
        guard range.contains(value) else {
            throw FormError("Enter a number from \(range.lowerBound) to \(range.upperBound).", field: field)
        }
        return value
    }

    func gibibytes(_ field: String) throws -> Int {
        guard let size = try number(field, in: 1...1 << 20) else {
            throw FormError("A size is required.", field: field)
        }
        return size
    }

    /// Returns a name that is valid for any object (RFC 1123).
    func objectName(_ field: String, limit: Int = 63) throws -> String {
        let name = try required(field)
        guard name.utf8.count <= limit, name.wholeMatch(of: /[a-z0-9]([-a-z0-9]*[a-z0-9])?/) != nil else {
            throw FormError("Use at most \(limit) lower-case letters, digits and inner hyphens.", field: field)
        }
        return name
    }

    var machineNameFields: HTML {
        .fieldRow {
            text("name", "Name", isRequired: true)
            text("namespace", "Namespace", value: "default", isRequired: true)
        }
    }

    func sizeFields(processors: Int, memoryMiB: Int) -> HTML {
        .fieldRow {
            text("cores", "Processors", value: "\(processors)", kind: .number, isRequired: true)
            text("memory", "Memory in MiB", value: "\(memoryMiB)", kind: .number, isRequired: true)
        }
    }

    func devicesField(_ devices: VirtualMachine.Devices, hint: String) -> HTML {
        checkbox(
            "emulated", "The guest has no virtio drivers", isOn: devices == .emulated,
            hint: "\(hint) It gets SATA disks and Intel network cards, which are slower.")
    }

    /// The value of the ``devicesField(_:hint:)``.
    var devices: VirtualMachine.Devices { isChecked("emulated") ? .emulated : .virtio }

    /// Reads the ``sizeFields(processors:memoryMiB:)``.
    func resize(_ machine: inout VirtualMachine) throws {
        _ = try (required("cores"), required("memory"))
        machine.processors = try number("cores", in: 1...512) ?? machine.processors
        machine.memoryMiB = try number("memory", in: 64...1 << 23) ?? machine.memoryMiB
    }
}
