import CorbelAPI
import HTML
import Planning
import Reports
import WebUI

/// Chooses the hosts for a change to the pools of a running cluster.
struct PoolStep: EditStep {
    enum Operation: Sendable {
        case create
        case add(HostPool)
        case remove(HostPool)
        case replace(String, HostPool)
    }

    static let hostsField = "hosts.selected"
    private static let nameField = "hosts.pool"

    let operation: Operation
    let title = "Hosts"
    let prefix = "hosts."
    let paths = ["spec.pools"]

    func fields(for edit: ClusterEdit, _ context: PageContext) async throws -> HTML {
        let form = context.form
        let picker = HostPicker(try await candidates(for: edit.cluster, context), form)
        let selected = form.isSubmitted ? form.all(Self.hostsField) : [context.query["host"] ?? ""]
        let choices = picker.choices(selected: selected)
        func checkboxes(_ label: String, in pool: HostPool?) -> HTML {
            let hint = pool?.role == .controlPlane ? "A control plane has one, three or five hosts." : ""
            let field = form.checkboxes(Self.hostsField, label, choices, values: selected, hint: hint)
            return choices.isEmpty ? HTML() : field
        }
        switch operation {
        case .create:
            let name = form.text(Self.nameField, "Name", hint: "It cannot be changed later.", isRequired: true)
            return HTML([HTML.card("Pool") { name }, picker.card("Free hosts") { checkboxes("Hosts", in: nil) }])
        case .add(let pool): return picker.card("Free hosts") { checkboxes("Hosts to add", in: pool) }
        case .remove(let pool): return picker.card("Hosts of the pool") { checkboxes("Hosts to remove", in: pool) }
        case .replace(let host, _):
            let radios = form.radios(Self.hostsField, "Replacement for \(host)", choices)
            return picker.card("Free hosts") { if !choices.isEmpty { radios } }
        }
    }

    func apply(to edit: inout ClusterEdit, _ context: PageContext) throws {
        let hosts = context.form.all(Self.hostsField)
        guard let first = hosts.first else { throw FormError("Select a host.", field: Self.hostsField) }
        let changes: [PoolChange] =
            switch operation {
            case .create: [.addWorkerPool(try context.form.required(Self.nameField), hosts: hosts)]
            case .add(let pool): PoolChange.adding(hosts, to: pool, among: edit.cluster.pools).changes
            case .remove: hosts.map { .removeHost($0) }
            case .replace(let host, _): [.replaceHost(host, with: first)]
            }
        do {
            for change in changes { edit.cluster.pools = try change.applied(to: edit.cluster.pools) }
        } catch let error as UserFacingError {
            throw FormError("\(error.message): \(error.hint)")
        }
    }

    private func candidates(for cluster: EdgeCluster, _ context: PageContext) async throws -> [Choice] {
        var spares: [String] = []
        switch operation {
        case .remove(let pool): return (pool.hosts + pool.spares).map { Choice($0) }
        case .add(let pool): spares = pool.spares
        case .replace(let host, let pool): spares = pool.spares.filter { $0 != host }
        case .create: break
        }
        let free = try await HostPicker.freeHosts(for: cluster, context)
        return spares.map { Choice($0, detail: "a spare of this pool") } + free
    }
}
