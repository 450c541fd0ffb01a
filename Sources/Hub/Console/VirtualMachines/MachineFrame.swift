import CorbelAPI
import Reports
import VirtualMachines
import WebUI

/// What the pages about one virtual machine share.
struct MachineFrame: Sendable {
    let frame: WorkloadFrame
    let machine: VirtualMachine

    /// Reads the machine that the route's parameters `:namespace` and `:object` name.
    init(_ context: PageContext, isForChange: Bool = false) async throws {
        let (namespace, name) = (context.parameter("namespace"), context.parameter("object"))
        frame = try await WorkloadFrame(context)
        let object =
            isForChange
            ? try await frame.site.current(.virtualMachine, in: namespace, name: name)
            : try await frame.site.find(.virtualMachine, in: namespace, name: name)
        guard let object else { throw StatusError(.notFound, "the site has no virtual machine \(namespace)/\(name)") }
        machine = VirtualMachine(object)
    }

    var site: SiteClient { frame.site }

    func path(_ page: String? = nil) -> String {
        ConsolePath.virtualMachines(of: frame.cluster, machine.namespace, machine.name) + (page.map { "/\($0)" } ?? "")
    }

    /// Returns the PersistentVolumeClaims of the machine's disks that exist.
    func claims() async throws -> [Unstructured] {
        let names = Set(machine.disks.compactMap(\.claim))
        return try await site.list(.claim, in: machine.namespace).filter { names.contains($0.name) }
    }

    func requireCompleteDisks() throws {
        guard machine.isBeingImported else { return }
        throw FormError("\(machine.name) is being imported. Finish or cancel the import first.")
    }
}
