import CorbelAPI
import HTML
import Operations
import Reports
import WebUI

/// The virtual machines that KubeVirt runs at a site.
enum VirtualMachinePages {
    private enum Action: String {
        case start, stop, migrate

        var title: String { rawValue.prefix(1).uppercased() + rawValue.dropFirst() }

        var effects: [String] {
            switch self {
            case .start: ["The virtual machine starts on a host with room for it, and starts again whenever it stops."]
            case .stop:
                [
                    "The guest is asked to shut down, and is turned off after its grace period.",
                    "What it has written to a container disk is lost.",
                ]
            case .migrate: ["The virtual machine moves to another host while it runs."]
            }
        }
    }

    static func list(_ context: PageContext) async throws -> any Page {
        let frame = try await WorkloadFrame(context)
        return try await frame.tab {
            let (machines, instances): ([Unstructured], [Unstructured])
            do {
                (machines, instances) = try await (frame.site.list(.virtualMachine), frame.site.list(.machineInstance))
            } catch let error as StatusError where error.reason == .notFound {
                let text = "Add KubeVirt to one of the cluster's profiles to run virtual machines."
                return .emptyState("KubeVirt is not installed", text, icon: .host)
            }
            let rows = machines.map { machine in
                row(machine, instances.first { $0.namespace == machine.namespace && $0.name == machine.name }, frame)
            }
            let path = ConsolePath.workloads(of: frame.cluster, "virtual-machines", "new")
            let create = frame.mayChange ? HTML.button("Create", link: path, style: .small, icon: .plus) : HTML()
            return HTML.card("Virtual machines", actions: create) {
                rows.isEmpty
                    ? HTML.paragraph("There are none yet.")
                    : HTML.table(["Name", "State", "Host", "Address", ""], rows)
            }
        }
    }

    private static func row(_ machine: Unstructured, _ instance: Unstructured?, _ frame: WorkloadFrame) -> [HTML] {
        let path = { ConsolePath.workloads(of: frame.cluster, "virtual-machines", machine.namespace, machine.name, $0) }
        let button = { (action: Action) in HTML.button(action.title, link: path(action.rawValue), style: .small) }
        let isRunning = instance?.status["phase"] == "Running"
        let migration = instance?.status["migrationState"].flatMap {
            $0["completed"] == true ? nil : $0["targetNode"]?.stringValue
        }
        let movability = instance?.condition(ConditionType("LiveMigratable"))
        let note =
            migration.map { "Moving to \($0)" }
            ?? (movability?.status == .isFalse ? "Cannot migrate: \(movability?.message.prefix(300) ?? "")" : "")
        let isWanted = machine.spec["runStrategy"] == "Always" || machine.spec["running"] == true || instance != nil
        let buttons = HTML.row {
            if isRunning { HTML.button("Screen", link: path("screen"), style: .small) }
            if isRunning, movability?.status == .isTrue, migration == nil { button(.migrate) }
            button(isWanted ? .stop : .start)
        }
        return [
            HTML([HTML(text: machine.name), .detail(machine.namespace)]), WorkloadState(of: machine).html,
            HTML([frame.host(instance?.status["nodeName"]?.stringValue), .detail(note)]),
            .value(instance?.status["interfaces"]?.arrayValue?.first?["ipAddress"]?.stringValue),
            frame.mayChange ? buttons : HTML(),
        ]
    }

    static func screen(_ context: PageContext) async throws -> any Page {
        let (frame, key) = (try await WorkloadFrame(context), key(in: context))
        let view = StreamView.screen(GatewayPath.screen(of: key, in: frame.cluster.key))
        var page = frame.page("Screen of \(key.name)", content: view)
        page.isInteractive = true
        return page
    }

    static func confirmation(_ context: PageContext) async throws -> any Page {
        let frame = try await WorkloadFrame(context)
        guard let action = Action(rawValue: context.parameter("action")) else { throw StatusError.noSuchPage }
        let list = ConsolePath.workloads(of: frame.cluster, "virtual-machines")
        let form = context.form.render(submit: action.title, cancel: list, showsYAML: false) {
            HTML.consequences(action.effects)
        }
        return frame.page("\(action.title) \(key(in: context).name)", content: form)
    }

    static func perform(_ context: PageContext) async throws -> Submission {
        let (frame, key) = (try await WorkloadFrame(context), key(in: context))
        guard let action = Action(rawValue: context.parameter("action")) else { throw StatusError.noSuchPage }
        return Submission([]) { _ in
            if action == .migrate {
                let kind = WorkloadKind.migration
                let migration: JSONValue = [
                    "apiVersion": .string(kind.apiVersion), "kind": .string(kind.groupKind.kind),
                    "metadata": ["generateName": .string("\(key.name)-")], "spec": ["vmiName": .string(key.name)],
                ]
                try await frame.site.write("POST", kind.path(in: key.namespace), migration)
            } else {
                // KubeVirt refuses a run strategy beside the older field `running`.
                let patch: JSONValue = [
                    "spec": ["runStrategy": action == .start ? "Always" : "Halted", "running": .null]
                ]
                try await frame.site.write(
                    "PATCH", WorkloadKind.virtualMachine.path(in: key.namespace, name: key.name), patch)
            }
            return .redirect(
                ConsolePath.workloads(of: frame.cluster, "virtual-machines"),
                notice: "KubeVirt is asked to \(action) \(key.name).")
        }
    }

    private static func key(in context: PageContext) -> ObjectKey {
        ObjectKey(
            WorkloadKind.virtualMachine.groupKind, namespace: context.parameter("namespace"),
            name: context.parameter("object"))
    }
}
