import CorbelAPI
import Reports

/// The pages about what runs at a site.
enum WorkloadRoutes {
    private static let base = "/clusters/:project/:name/workloads"
    private static let object = base + "/namespaces/:namespace/:kind/:object"
    private static let pod = base + "/namespaces/:namespace/pods/:object"
    private static let machine = base + "/virtual-machines/:namespace/:object"

    static let all: [Route] = [
        .page(base, TreePages.overview), .page(base + "/layers/:layer", TreePages.layer),
        .page(base + "/namespaces/:namespace", TreePages.namespace),
        .page(object, ObjectPage.page),
        .form(object + "/restart", page: ObjectPage.restartPage, submit: ObjectPage.restart),
        .page(pod + "/log", PodPages.log), .page(pod + "/shell", PodPages.shell),
        .page(base + "/services", ServicePages.list),
        .get(base + "/services/:namespace/:port", ServicePages.open),
        .page(base + "/virtual-machines", VirtualMachinePages.list),
        .form(base + "/virtual-machines/new", page: VirtualMachineForm.page, submit: VirtualMachineForm.submit),
        .page(machine + "/screen", VirtualMachinePages.screen),
        .form(machine + "/:action", page: VirtualMachinePages.confirmation, submit: VirtualMachinePages.perform),
        .get("/clusters/:project/:name/alerts/:alert/cause", Causes.redirect),
    ]
}

extension ConsolePath {
    static func workloads(of cluster: EdgeCluster, _ segments: String...) -> String {
        of(["clusters", cluster.namespace, cluster.name, "workloads"] + segments)
    }

    /// Returns the page of an object at a site; `nil` if its kind has none.
    static func workload(_ key: ObjectKey, of cluster: EdgeCluster) -> String? {
        WorkloadKind(key.kind).map { workloads(of: cluster, "namespaces", key.namespace, $0.plural, key.name) }
    }
}
