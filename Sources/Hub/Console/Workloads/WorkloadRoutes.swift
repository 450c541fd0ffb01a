import CorbelAPI
import Reports

/// The pages about what runs at a site.
enum WorkloadRoutes {
    private static let base = "/clusters/:project/:name/workloads"
    private static let object = base + "/namespaces/:namespace/:kind/:object"
    private static let pod = base + "/namespaces/:namespace/pods/:object"
    private static let machine = base + "/virtual-machines/:namespace/:object"
    private static let machineImport = base + "/imports/:namespace/:object"

    static let all: [Route] = [
        .page(base, TreePages.overview), .page(base + "/layers/:layer", TreePages.layer),
        .page(base + "/namespaces/:namespace", TreePages.namespace),
        .page(object, ObjectPage.page), .page(object + "/yaml", ObjectPage.yaml),
        .form(object + "/restart", page: ObjectPage.restartPage, submit: ObjectPage.restart),
        .page(pod + "/log", PodPages.log), .page(pod + "/shell", PodPages.shell),
        .page(base + "/services", ServicePages.list),
        .get(base + "/services/:namespace/:port", ServicePages.open),
        .page(base + "/virtual-machines", VirtualMachinePages.list),
        .form(base + "/virtual-machines/new", page: VirtualMachineForm.page, submit: VirtualMachineForm.submit),
        .form(base + "/virtual-machines/import", page: ImportForm.page, submit: ImportForm.submit),
        .page(machine, VirtualMachinePages.page), .page(machine + "/screen", VirtualMachinePages.screen),
        .form(machine + "/edit", page: VirtualMachineEditor.page, submit: VirtualMachineEditor.submit),
        .form(machine + "/disks/:volume", page: DiskUpload.page, submit: DiskUpload.submit),
        .form(machine + "/:action", page: VirtualMachineActions.page, submit: VirtualMachineActions.submit),
        .form(machineImport, page: ImportPage.page, submit: ImportPage.submit),
        .form(machineImport + "/cancel", page: ImportPage.cancellation, submit: ImportPage.cancel),
        .get("/clusters/:project/:name/alerts/:alert/cause", Causes.redirect),
    ]
}

extension ConsolePath {
    static func workloads(of cluster: EdgeCluster, _ segments: String...) -> String {
        of(["clusters", cluster.namespace, cluster.name, "workloads"] + segments)
    }

    static func virtualMachines(of cluster: EdgeCluster, _ segments: String...) -> String {
        of(["clusters", cluster.namespace, cluster.name, "workloads", "virtual-machines"] + segments)
    }

    /// Returns the page of an object at a site; `nil` if its kind has none.
    static func workload(_ key: ObjectKey, of cluster: EdgeCluster) -> String? {
        WorkloadKind(key.kind).map { workloads(of: cluster, "namespaces", key.namespace, $0.plural, key.name) }
    }
}
