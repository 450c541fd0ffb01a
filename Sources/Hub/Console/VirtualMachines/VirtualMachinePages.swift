import APIMachinery
import CorbelAPI
import HTML
import Operations
import Reports
import Revisions
import VirtualMachines
import WebUI

/// The virtual machines that KubeVirt runs at a site.
enum VirtualMachinePages {
    static func list(_ context: PageContext) async throws -> any Page {
        let frame = try await WorkloadFrame(context)
        return try await frame.tab {
            async let instances = frame.site.listIfServed(.machineInstance)
            async let imports = frame.site.list(.configMap, [("labelSelector", MachineImport.label)])
            guard let machines = try await frame.site.listIfServed(.virtualMachine) else {
                let text = "Add KubeVirt to one of the cluster's profiles to run virtual machines."
                return .emptyState("KubeVirt is not installed", text, icon: .host)
            }
            let (running, importing) = (try await instances ?? [], try await imports.map { MachineImport($0) })
            let rows =
                importing.map { row($0, frame) }
                + machines.map { VirtualMachine($0) }.filter { machine in
                    !machine.isBeingImported
                        || !importing.contains { $0.namespace == machine.namespace && $0.machineName == machine.name }
                }.map { machine in
                    row(machine, running.first { $0.namespace == machine.namespace && $0.name == machine.name }, frame)
                }
            let path = { ConsolePath.virtualMachines(of: frame.cluster, $0) }
            let buttons = HTML([
                .button("Import from VMware", link: path("import"), style: .small, icon: .upload),
                .button("Create", link: path("new"), style: .small, icon: .plus),
            ])
            return HTML.card("Virtual machines", actions: frame.mayChange ? buttons : HTML()) {
                rows.isEmpty
                    ? HTML.paragraph("There are none yet.") : HTML.table(["Name", "State", "Host", "Address"], rows)
            }
        }
    }

    private static func row(_ machine: VirtualMachine, _ instance: Unstructured?, _ frame: WorkloadFrame) -> [HTML] {
        let path = ConsolePath.virtualMachines(of: frame.cluster, machine.namespace, machine.name)
        let addresses = instance?.status["interfaces"]?.arrayValue?.compactMap { $0["ipAddress"]?.stringValue }
        return [
            HTML([.link(path, machine.name), .detail(machine.namespace)]),
            WorkloadState(of: Unstructured(machine)).html,
            host(of: instance, frame), .value(addresses?.prefix(4).joined(separator: ", ")),
        ]
    }

    private static func row(_ subject: MachineImport, _ frame: WorkloadFrame) -> [HTML] {
        let link = HTML.link(ImportPage.path(of: subject, in: frame.cluster), subject.machineName)
        return [HTML([link, .detail(subject.namespace)]), .badge("Import not finished", .progress), .dash, .dash]
    }

    private static func host(of instance: Unstructured?, _ frame: WorkloadFrame) -> HTML {
        let note = instance?.migrationTarget.map { "Moving to \($0)" } ?? instance?.migrationBlocker
        return HTML([frame.host(instance?.status["nodeName"]?.stringValue), .detail(note ?? "")])
    }

    static func page(_ context: PageContext) async throws -> any Page {
        let page = try await MachineFrame(context)
        let (machine, frame) = (page.machine, page.frame)
        async let instances = page.site.find(.machineInstance, in: machine.namespace, name: machine.name)
        async let events = page.site.list(
            .event, in: machine.namespace, [("fieldSelector", "involvedObject.name=\(machine.name)")])
        let (disks, instance) = (try await disks(of: page), try await instances)
        let (state, eventCard) = (
            WorkloadState(of: Unstructured(machine)), frame.card(of: try await events.map { Event($0) })
        )
        let content = HTML.stack {
            if !state.detail.isEmpty { HTML.notice(state.detail, .danger) }
            if machine.isTrue(ConditionType("RestartRequired")) {
                HTML.notice("Some changes take effect at the next start.", .warning)
            }
            HTML.card("Machine") {
                HTML.facts {
                    HTML.fact("Host") { host(of: instance, frame) }
                    if !machine.hasInstanceType {
                        HTML.fact("Processors", "\(machine.processors)")
                        HTML.fact("Memory", "\(machine.memoryMiB) MiB")
                    }
                    HTML.fact("Firmware", machine.firmware.rawValue)
                }
            }
            HTML.card("Disks") { HTML.table(["Name", "State", "Size", "Storage class"], disks) }
            HTML.card("Networks") {
                HTML.table(
                    ["Interface", "Network", "MAC address", "IP address"], machine.interfaces.map { row($0, instance) })
            }
            eventCard
        }
        var result = frame.page(machine.name, subtitle: "A virtual machine in \(machine.namespace).", content: content)
        result.status = state.status
        result.actions = frame.mayChange ? buttons(page, instance) : HTML()
        result.isLive = true
        return result
    }

    @HTMLBuilder private static func buttons(_ page: MachineFrame, _ instance: Unstructured?) -> HTML {
        let button = { (action: VirtualMachineActions.Action) in
            HTML.button(action.title, link: page.path(action.rawValue), style: action == .delete ? .danger : .normal)
        }
        if let instance, instance.status["phase"] == "Running" {
            HTML.button("Screen", link: page.path("screen"))
            if instance.migrationBlocker == nil, instance.migrationTarget == nil { button(.migrate) }
            button(.restart)
        }
        button(page.machine.isWanted ? .stop : .start)
        HTML.button("Edit", link: page.path("edit"), icon: .edit)
        button(.delete)
    }

    private static func disks(of page: MachineFrame) async throws -> [[HTML]] {
        async let dataVolumes = page.site.listIfServed(.dataVolume, in: page.machine.namespace)
        let (claims, volumes) = (try await page.claims(), try await dataVolumes ?? [])
        return page.machine.disks.map { disk in
            let name = HTML([HTML(text: disk.isCD ? "\(disk.name) (CD)" : disk.name), .detail(disk.claim ?? "")])
            guard disk.claim != nil else { return [name, .muted("Discarded at each stop"), .dash, .dash] }
            let (claim, volume) = (claims.first { $0.name == disk.claim }, volumes.first { $0.name == disk.claim })
            let state = HTML.row {
                (volume ?? claim).map { WorkloadState(of: $0).html } ?? HTML.badge("Pending", .progress)
                if let volume, volume.awaitsUpload, page.frame.mayChange {
                    HTML.button("Upload", link: page.path("disks/" + volume.name), style: .small, icon: .upload)
                }
            }
            let size = claim.flatMap { $0.status["capacity", "storage"] ?? $0.spec["resources", "requests", "storage"] }
            return [name, state, .value(size.flatMap(bytes)), .value(claim?.spec["storageClassName"]?.stringValue)]
        }
    }

    private static func bytes(in quantity: JSONValue) -> String? {
        ResourceAmounts(json: ["size": quantity]).thousandths["size"].map {
            ByteCount.text(Int64(min($0 / 1000, 1e18)))
        }
    }

    private static func row(_ interface: VirtualMachine.Interface, _ instance: Unstructured?) -> [HTML] {
        let status = instance?.status["interfaces"]?.arrayValue?.first { $0["name"]?.stringValue == interface.name }
        let network = if case .attachment(let name) = interface.network { name } else { "Pod network (NAT)" }
        return [
            .value(interface.name), .value(network), .value(interface.macAddress ?? status?["mac"]?.stringValue),
            .value(status?["ipAddress"]?.stringValue),
        ]
    }

    static func screen(_ context: PageContext) async throws -> any Page {
        let frame = try await WorkloadFrame(context)
        let key = ObjectKey(
            WorkloadKind.virtualMachine.groupKind, namespace: context.parameter("namespace"),
            name: context.parameter("object"))
        let view = StreamView.screen(GatewayPath.screen(of: key, in: frame.cluster.key))
        var page = frame.page("Screen of \(key.name)", content: view)
        page.isInteractive = true
        return page
    }
}

/// The migration of a VirtualMachineInstance.
extension Unstructured {
    fileprivate var migrationTarget: String? {
        status["migrationState"].flatMap { $0["completed"] == true ? nil : $0["targetNode"]?.stringValue }
    }

    fileprivate var migrationBlocker: String? {
        condition(ConditionType("LiveMigratable")).flatMap {
            $0.status == .isFalse
                ? "Cannot migrate: \($0.message.trimmingPrefix("cannot migrate VMI: ").prefix(300))" : nil
        }
    }
}
