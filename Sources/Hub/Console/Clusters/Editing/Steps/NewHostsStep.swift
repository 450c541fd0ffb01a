import CorbelAPI
import HTML
import Planning
import WebUI

/// Chooses the control plane and the workers of a new cluster.
struct NewHostsStep: EditStep {
    private static let controlPlaneField = "hosts.control-plane"
    private static let workersField = "hosts.workers"

    let title = "Hosts"
    let prefix = "hosts."
    let paths = ["spec.pools", "spec.infrastructure"]

    func fields(for edit: ClusterEdit, _ context: PageContext) async throws -> HTML {
        let form = context.form
        if let machines = machinesForm(form) { return machines.html }
        let picker = HostPicker(try await HostPicker.freeHosts(for: edit.cluster, context), form)
        let choices = picker.choices(selected: form.all(Self.controlPlaneField) + form.all(Self.workersField))
        let controlPlane = form.checkboxes(
            Self.controlPlaneField, "Control plane", choices,
            hint: "One, three or five hosts. With one, the cluster is down during its updates.", path: "spec.pools[0]")
        let workers = form.checkboxes(
            Self.workersField, "Workers", choices, hint: "Without workers, the control plane runs the workloads.",
            path: "spec.pools[1]")
        return picker.card("Free hosts") { if !choices.isEmpty { HTML.columns { HTML([controlPlane, workers]) } } }
    }

    func apply(to edit: inout ClusterEdit, _ context: PageContext) throws {
        if let machines = machinesForm(context.form) { return try machines.apply(to: &edit.cluster) }
        let (controlPlane, workers) = (context.form.all(Self.controlPlaneField), context.form.all(Self.workersField))
        guard !controlPlane.isEmpty else {
            throw FormError("Select the hosts of the control plane.", field: Self.controlPlaneField)
        }
        if let host = workers.first(where: controlPlane.contains) {
            throw FormError("\(host) is in the control plane too. A host has one role.", field: Self.workersField)
        }
        edit.cluster.pools = [HostPool(name: "control-plane", role: .controlPlane, hosts: controlPlane)]
        if !workers.isEmpty { edit.cluster.pools.append(HostPool(name: "workers", role: .worker, hosts: workers)) }
    }

    private func machinesForm(_ form: FormState) -> MachinesForm? {
        ProviderType(rawValue: form[NameStep.providerField]).map { MachinesForm(provider: $0, form: form) }
    }
}
