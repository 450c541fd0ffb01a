import CorbelAPI
import Effects
import HTML
import Reports
import VirtualMachines
import WebUI

/// Changes the size, the networks and the disks of a virtual machine.
enum VirtualMachineEditor {
    static func page(_ context: PageContext) async throws -> any Page {
        let (page, form) = (try await MachineFrame(context), context.form)
        let (machine, options) = (page.machine, try await MachineOptions(at: page.site))
        guard machine.interfaces.count <= VirtualMachine.interfaceLimit else {
            throw StatusError(.invalid, "\(machine.name) has too many interfaces for this form; use kubectl")
        }
        let removable = machine.removableDisks.map {
            Choice($0.name, $0.isCD ? "\($0.name) (CD)" : $0.name, detail: $0.claim ?? "")
        }
        let html = form.render(submit: "Save", cancel: page.path()) {
            HTML.hidden("generation", "\(machine.generation)")
            HTML.card("Machine") {
                machine.hasInstanceType
                    ? HTML.paragraph("An instance type sets the processors and the memory.")
                    : form.sizeFields(processors: machine.processors, memoryMiB: machine.memoryMiB)
            }
            HTML.card("Networks", subtitle: options.networkHint) {
                for interface in machine.interfaces {
                    options.networkField(
                        "network-\(interface.name)", interface.name, value: interface.network,
                        hint: interface.macAddress ?? "", in: form)
                }
                options.networkField("new-network", "New interface", value: nil, in: form)
            }
            HTML.card("Disks") {
                if !removable.isEmpty {
                    form.checkboxes(
                        "remove", "Remove", removable,
                        hint:
                            "Only while the machine is stopped. A disk created for it is deleted, with its data."
                    )
                    form.text("confirmation", "To remove a disk, type \(machine.name)")
                }
                HTML.fieldRow {
                    if options.hasStorage { form.text("disk", "New disk in GiB", kind: .number) }
                    options.storageField("storage", "Storage class", in: form)
                }
            }
        }
        let subtitle = "KubeVirt applies what it can while the guest runs, and the rest at the next start."
        return page.frame.page("Edit \(machine.name)", subtitle: subtitle, content: html)
    }

    static func submit(_ context: PageContext) async throws -> Submission {
        let (page, form) = (try await MachineFrame(context, isForChange: true), context.form)
        try page.requireCompleteDisks()
        guard form["generation"] == "\(page.machine.generation)" else {
            throw FormError("Somebody has changed the machine since this form was opened. Check it, and save again.")
        }
        let removed = page.machine.removableDisks.filter { form.all("remove").contains($0.name) }
        guard removed.isEmpty || !page.machine.isWanted else {
            throw FormError("Stop the machine before you remove a disk or a CD.", field: "remove")
        }
        if !removed.allSatisfy(\.isCD) { try form.requireConfirmation(of: page.machine.name) }
        let options = try await MachineOptions(at: page.site)
        let machine = try changed(page.machine, by: form, options, removing: removed, random: context.services.random)
        return Submission([.display(Unstructured(machine))]) { _ in
            let volumes = try await page.site.listIfServed(.dataVolume, in: machine.namespace) ?? []
            let claims = try await page.claims().filter { claim in !volumes.contains { $0.name == claim.name } }
            let path = WorkloadKind.virtualMachine.path(in: machine.namespace, name: machine.name)
            try await page.site.write("PUT", path, machine.json)
            for object in volumes + claims
            where page.machine.owns(object) && removed.contains(where: { $0.claim == object.name }) {
                try await page.site.delete(object, of: object.kind == "DataVolume" ? .dataVolume : .claim)
            }
            return .redirect(page.path(), notice: "\(machine.name) is saved.")
        }
    }

    private static func changed(
        _ original: VirtualMachine, by form: FormState, _ options: MachineOptions, removing: [VirtualMachine.Disk],
        random: any RandomSource
    ) throws -> VirtualMachine {
        var machine = original
        machine.json["metadata", "managedFields"] = nil
        machine.json["status"] = nil
        if !machine.hasInstanceType { try form.resize(&machine) }
        for interface in original.interfaces {
            let network = try options.network("network-\(interface.name)", in: form, current: interface.network)
            machine.connect(interface, to: network)
        }
        if let network = try options.network("new-network", in: form) {
            machine.addInterface(to: network, macAddress: random.macAddress())
        }
        if machine.interfaces != original.interfaces { try machine.checkNetworks() }
        for disk in removing { machine.remove(disk) }
        if form.nonEmpty("disk") != nil {
            machine.addDisk(
                from: .blank, gibibytes: try form.gibibytes("disk"), on: try options.storage("storage", in: form),
                suffix: random.nameSuffix(), devices: machine.devices)
        }
        return machine
    }
}
