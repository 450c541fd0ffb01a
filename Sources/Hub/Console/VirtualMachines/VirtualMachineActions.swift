import CorbelAPI
import HTML
import Reports
import VirtualMachines
import WebUI

/// Starts, stops, migrates and deletes a virtual machine, after a confirmation.
enum VirtualMachineActions {
    enum Action: String {
        case start, stop, restart, migrate, delete

        var title: String { rawValue.prefix(1).uppercased() + rawValue.dropFirst() }
    }

    static func page(_ context: PageContext) async throws -> any Page {
        guard let action = Action(rawValue: context.parameter("action")) else { throw StatusError.noSuchPage }
        let (page, form) = (try await MachineFrame(context), context.form)
        let effects = try await effects(of: action, page)
        let html = form.render(
            submit: action.title, style: action == .delete ? .danger : .primary, cancel: page.path(), showsYAML: false
        ) {
            HTML.consequences(effects) { if action == .delete { form.confirmation(of: page.machine.name) } }
        }
        return page.frame.page("\(action.title) \(page.machine.name)", content: html)
    }

    private static func effects(of action: Action, _ page: MachineFrame) async throws -> [String] {
        let isEphemeral = page.machine.disks.contains { $0.claim == nil && !$0.isCD }
        let shutdown =
            ["The guest is asked to shut down, and is turned off after its grace period."]
            + (isEphemeral ? ["What it has written to a container disk is lost."] : [])
        switch action {
        case .start: return ["The virtual machine starts on a host with room for it, and again whenever it stops."]
        case .stop: return shutdown
        case .restart: return shutdown + ["It then starts with its current settings."]
        case .migrate: return ["The virtual machine moves to another host while it runs."]
        case .delete:
            let claims = try await page.claims().map {
                page.machine.owns($0)
                    ? "The disk `\($0.name)` is deleted, with all its data."
                    : "The PersistentVolumeClaim `\($0.name)` stays."
            }
            return (page.machine.isWanted ? shutdown : []) + ["The virtual machine is deleted."] + claims
        }
    }

    static func submit(_ context: PageContext) async throws -> Submission {
        guard let action = Action(rawValue: context.parameter("action")) else { throw StatusError.noSuchPage }
        let page = try await MachineFrame(context, isForChange: true)
        if action == .delete {
            try context.form.requireConfirmation(of: page.machine.name)
        } else if action != .stop {
            try page.requireCompleteDisks()
        }
        return Submission([]) { _ in
            try await perform(action, on: page.machine, at: page.site)
            return .redirect(
                action == .delete ? ConsolePath.virtualMachines(of: page.frame.cluster) : page.path(),
                notice: "KubeVirt is asked to \(action) \(page.machine.name).")
        }
    }

    private static func perform(_ action: Action, on machine: VirtualMachine, at site: SiteClient) async throws {
        let path = WorkloadKind.virtualMachine.path(in: machine.namespace, name: machine.name)
        switch action {
        case .start, .stop:
            // KubeVirt refuses a run strategy beside the older field `running`.
            let spec: JSONValue = ["runStrategy": action == .start ? "Always" : "Halted", "running": .null]
            try await site.write("PATCH", path, ["spec": spec])
        case .restart, .migrate:
            try await site.write("PUT", "/apis/subresources.\(path.dropFirst("/apis/".count))/\(action)")
        case .delete: try await site.delete(machine, of: .virtualMachine)
        }
    }
}
