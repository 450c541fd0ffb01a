import CorbelAPI
import Effects
import HTML
import Reports
import Revisions
import VirtualMachines
import WebUI

/// Leads through the import of a guest of VMware. Its one form is that of the import's current stage.
struct ImportPage: Sendable {
    static let noConverter = "Add the profile `vm-migration` to the cluster to import virtual machines."

    private let frame: WorkloadFrame
    private let subject: MachineImport
    private let state: ImportState
    /// The DataVolume of an uploaded OVA file.
    private let archive: Unstructured?

    private var site: SiteClient { frame.site }
    private var path: String { Self.path(of: subject, in: frame.cluster) }

    private init(_ context: PageContext) async throws {
        let (namespace, name) = (context.parameter("namespace"), context.parameter("object"))
        let frame = try await WorkloadFrame(context)
        let selector = [(name: "labelSelector", value: "\(MachineImport.label)=\(name)")]
        async let jobs = frame.site.list(.job, in: namespace, selector)
        async let pods = frame.site.list(.pod, in: namespace, selector)
        async let volumes = frame.site.listIfServed(.dataVolume, in: namespace, selector)
        async let machine = frame.site.find(.virtualMachine, in: namespace, name: name)
        guard let object = try await frame.site.list(.configMap, in: namespace, selector).first else {
            throw StatusError(.notFound, "the site has no import of \(namespace)/\(name); it may have been finished")
        }
        let (subject, archives) = (MachineImport(object), try await volumes ?? [])
        self.frame = frame
        self.subject = subject
        archive = archives.first { $0.name == subject.sourceName }
        state = ImportState(
            of: subject, objects: try await jobs + pods + archives,
            machine: try await machine.map { VirtualMachine($0) })
    }

    static func path(of subject: MachineImport, in cluster: EdgeCluster) -> String {
        ConsolePath.workloads(of: cluster, "imports", subject.namespace, subject.machineName)
    }

    static func converterImage(at site: SiteClient) async throws -> String? {
        let settings = try await site.find(.configMap, in: ImportJob.settings.namespace, name: ImportJob.settings.name)
        return settings?.json["data", "image"]?.stringValue
    }

    static func jobs(for subject: MachineImport, at site: SiteClient) async throws -> ImportJob {
        guard let image = try await converterImage(at: site) else { throw FormError(noConverter) }
        let emulation = try await site.list(.kubeVirt).first?.spec[
            "configuration", "developerConfiguration", "useEmulation"]
        return ImportJob(for: subject, image: image, usesKVM: emulation != true)
    }

    // MARK: Pages

    static func page(_ context: PageContext) async throws -> any Page {
        let page = try await ImportPage(context)
        let content = HTML([page.steps, try await page.content(context.form)])
        var result = page.frame.page("Import of \(page.subject.machineName)", content: .stack { content })
        if page.frame.mayChange {
            result.actions = .button("Cancel import", link: page.path + "/cancel", style: .danger)
        }
        result.isLive =
            switch page.state.stage {
            case .uploading: page.archive?.isReadyForUpload != true
            case .choosing: false
            default: true
            }
        return result
    }

    private var steps: HTML {
        let current =
            switch state.stage {
            case .uploading: 0
            case .idle, .inspecting, .converting: state.machine == nil ? 1 : 3
            case .choosing: 2
            case .converted: 4
            }
        return .steps(isInline: true) {
            for (index, title) in ["Source", "Inspect", "Networks and storage", "Convert", "Finish"].enumerated() {
                HTML.step(title, index < current ? .done : index == current ? .current : .upcoming)
            }
        }
    }

    private func content(_ form: FormState) async throws -> HTML {
        let list = ConsolePath.virtualMachines(of: frame.cluster)
        switch state.stage {
        case .uploading: return DiskUpload.form(for: archive, label: "OVA file", cancel: list, form)
        case .inspecting, .converting: return HTML([form.summary, try await progress()])
        case .choosing(let guest): return try await choices(for: guest, form)
        case .idle(let failure):
            return form.render(submit: failure == nil ? "Continue" : "Try again", cancel: list, showsYAML: false) {
                HTML.hidden("stage", "idle")
                if let failure {
                    HTML.notice(failure.asSentence, .danger, title: "The \(activity) has failed") { logLink }
                } else {
                    HTML.notice("The \(activity) has not started yet.")
                }
            }
        case .converted:
            return form.render(submit: "Finish", cancel: list, showsYAML: false) {
                HTML.hidden("stage", "converted")
                HTML.card(
                    "The guest is converted",
                    subtitle: "Finishing deletes the site's copy of the source and of its password."
                ) {
                    form.checkbox(
                        "start", "Start the machine",
                        hint: "Shut down the original first, if it has the same addresses.")
                    logLink
                }
            }
        }
    }

    private var activity: String { state.machine == nil ? "inspection" : "conversion" }

    private var logLink: HTML {
        state.pod.flatMap { ConsolePath.workload($0.key, of: frame.cluster) }.map {
            HTML.link($0 + "/log", "Read the log of virt-v2v")
        } ?? HTML()
    }

    private func progress() async throws -> HTML {
        var log: [UInt8] = []
        if let pod = state.pod, pod.phase == "Running" {
            let path = WorkloadKind.pod.path(in: pod.namespace, name: pod.name) + "/log"
            // The host may be down.
            log = (try? await site.read(path, [("tailLines", "500")])) ?? []
        }
        let (step, percent) = ImportState.progress(in: String(repairing: log.suffix(65536)))
        return .card("The \(activity) is running", subtitle: "It goes on at the site if you close this page.") {
            if let percent {
                HTML.progress(step ?? "Copying a disk", done: percent, of: 100, text: "\(percent) %")
            } else if let step {
                HTML("p") { step }
            } else {
                HTML("p") {
                    state.pod.map { WorkloadState(of: Unstructured($0)).html } ?? HTML.badge("Pending", .progress)
                }
            }
            logLink
        }
    }

    private func choices(for guest: SourceMachine, _ form: FormState) async throws -> HTML {
        let options = try await MachineOptions(at: site)
        return form.render(submit: "Convert", cancel: ConsolePath.virtualMachines(of: frame.cluster)) {
            HTML.hidden("stage", "choosing")
            HTML.card("Machine") {
                HTML.facts { HTML([.fact("System", guest.system), .fact("Firmware", guest.firmware.rawValue)]) }
                form.sizeFields(processors: guest.processors, memoryMiB: guest.memoryMiB)
                form.devicesField(
                    guest.devices, hint: "As with Linux before 4.0, or a Windows for which virt-v2v's image has none.")
            }
            HTML.card("Storage") {
                for (index, size) in guest.diskSizes.enumerated() {
                    options.storageField("storage-\(index)", "Disk \(index + 1)", hint: ByteCount.text(size), in: form)
                }
            }
            HTML.card("Networks", subtitle: options.networkHint) {
                if guest.interfaces.isEmpty { HTML.paragraph("The guest has no network interface.") }
                for (index, interface) in guest.interfaces.enumerated() {
                    let address = interface.macAddress.map { "keeps the address \($0)" } ?? "gets a new MAC address"
                    options.networkField(
                        "network-\(index)", "Interface \(index + 1)", value: index == 0 ? .pod : nil,
                        hint: "It was in \"\(interface.network)\", and \(address).", in: form)
                }
            }
        }
    }

    // MARK: Submissions

    static func submit(_ context: PageContext) async throws -> Submission {
        let (page, form) = (try await ImportPage(context), context.form)
        switch (page.state.stage, form["stage"]) {
        case (.uploading, ""): return Submission([]) { _ in try await page.upload(context) }
        case (.idle, "idle"): return Submission([]) { _ in try await page.startJob(for: page.state.machine) }
        case (.choosing(let guest), "choosing"):
            let machine = try await page.machine(for: guest, form, random: context.services.random)
            return Submission([.display(Unstructured(machine))]) { _ in
                try await page.startJob(for: page.site.create(machine))
            }
        case (.converted, "converted"):
            return Submission([]) { _ in try await page.finish(starting: form.isChecked("start")) }
        default: throw FormError("The import has gone on since this page was opened.")
        }
    }

    private func upload(_ context: PageContext) async throws -> Outcome {
        try await DiskUpload.send(context, to: subject.sourceName, in: subject.namespace, at: site)
        // CDI responds once it has unpacked the archive.
        return try await startJob(for: nil)
    }

    private func machine(
        for guest: SourceMachine, _ form: FormState, random: any RandomSource
    ) async throws -> VirtualMachine {
        let options = try await MachineOptions(at: site)
        let storage = try guest.diskSizes.indices.map { try options.storage("storage-\($0)", in: form) }
        var guest = guest
        guest.devices = form.devices
        var machine = subject.machine(for: guest, storage: storage, suffix: random.nameSuffix())
        try form.resize(&machine)
        for (index, interface) in guest.interfaces.enumerated() {
            guard let network = try options.network("network-\(index)", in: form) else { continue }
            machine.addInterface(to: network, macAddress: interface.macAddress ?? random.macAddress())
        }
        try machine.checkNetworks()
        return machine
    }

    /// Starts the conversion into a machine, or else the inspection.
    private func startJob(for machine: VirtualMachine?) async throws -> Outcome {
        let jobs = try await Self.jobs(for: subject, at: site)
        guard let machine else {
            try await site.create(jobs.inspection(number: state.nextJob))
            return .redirect(path)
        }
        guard !machine.isWanted else {
            throw FormError("Somebody has started \(machine.name). Stop it: the conversion overwrites its disks.")
        }
        let existing = Set(try await site.list(.claim, in: machine.namespace).map(\.name))
        for claim in machine.importedClaims where !existing.contains(claim.name) { try await site.create(claim) }
        try await site.create(jobs.conversion(number: state.nextJob, into: machine))
        return .redirect(path)
    }

    private func finish(starting: Bool) async throws -> Outcome {
        let machine = WorkloadKind.virtualMachine.path(in: subject.namespace, name: subject.machineName)
        try await site.write("PATCH", machine, MachineImport.release(starting: starting))
        try await site.delete(subject, of: .configMap)
        return .redirect(
            ConsolePath.virtualMachines(of: frame.cluster, subject.namespace, subject.machineName),
            notice: "\(subject.machineName) is imported.")
    }

    // MARK: Cancellation

    static func cancellation(_ context: PageContext) async throws -> any Page {
        let (page, form) = (try await ImportPage(context), context.form)
        let name = page.subject.machineName
        let effects =
            ["virt-v2v stops, and the site's copy of the source and of its password is deleted."]
            + (page.state.machine == nil ? [] : ["The virtual machine `\(name)` is deleted, with its disks."])
        let html = form.render(
            submit: "Cancel import", style: .danger, showsYAML: false, buttons: .button("Back", link: page.path)
        ) {
            HTML.consequences(effects) { form.confirmation(of: name) }
        }
        return page.frame.page("Cancel the import of \(name)", content: html)
    }

    static func cancel(_ context: PageContext) async throws -> Submission {
        let page = try await ImportPage(context)
        try context.form.requireConfirmation(of: page.subject.machineName)
        return Submission([]) { _ in
            if let machine = page.state.machine {
                // Another user may have finished the import a moment ago.
                let current = try await page.site.current(.virtualMachine, in: machine.namespace, name: machine.name)
                if VirtualMachine(current).isBeingImported { try await page.site.delete(current, of: .virtualMachine) }
            }
            try await page.site.delete(page.subject, of: .configMap)
            return .redirect(ConsolePath.virtualMachines(of: page.frame.cluster), notice: "The import is cancelled.")
        }
    }
}
