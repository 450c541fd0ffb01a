import CorbelAPI
import Effects
import XML

/// Clones of a vSphere template, in one folder, where names are unique. They read their user data from `guestinfo`.
///
/// vCenter needs all elements in the order of its schema.
struct VSphereProvider: MachineProvider {
    let settings: InfrastructureSpec
    let credentials: [String: String]
    let client: ProviderClient
    let time: any TimeSource

    func check(_ template: InstanceTemplate) async throws {
        let request = InstanceRequest(name: "", owner: "", template: template, userData: "")
        _ = try await signedIn { try await clone(for: request, $0) }
    }

    func create(_ request: InstanceRequest) async throws {
        try await signedIn { session in
            if try await machine(named: request.name, session) == nil {
                let (source, arguments) = try await clone(for: request, session)
                try await session.run("CloneVM_Task", on: source, arguments)
            }
            // A clone that cannot be powered on does not fail.
            guard let found = try await machine(named: request.name, session), found.power == .off else { return }
            try await session.run("PowerOnVM_Task", on: XMLElement(machine: found))
        }
    }

    func find(owner: String) async throws -> [Instance] {
        try await signedIn { try await machines($0) }.filter { $0.name.hasPrefix(owner + "-") }
    }

    func delete(_ instance: Instance) async throws {
        try await signedIn { session in
            guard let found = try await machine(named: instance.name, session) else { return }
            if found.power == .on { try await session.run("PowerOffVM_Task", on: XMLElement(machine: found)) }
            try await session.run("Destroy_Task", on: XMLElement(machine: found))
        }
    }

    private func signedIn<Value>(_ body: (VSphereSession) async throws -> Value) async throws -> Value {
        let session = try await VSphereSession(self)
        do {
            let value = try await body(session)
            await session.signOut()
            return value
        } catch {
            await session.signOut()
            throw error
        }
    }

    private func machines(_ session: VSphereSession) async throws -> [Instance] {
        try await session.machines(in: session.object(at: settings.folder, of: "Folder"))
    }

    private func machine(named name: String, _ session: VSphereSession) async throws -> Instance? {
        try await machines(session).first { $0.name == name }
    }

    /// Looks up all that a request names, and returns the template with the arguments that clone it.
    private func clone(
        for request: InstanceRequest, _ session: VSphereSession
    ) async throws -> (source: XMLElement, arguments: String) {
        let template = request.template
        let source = try await session.object(at: template.image, of: "VirtualMachine", missing: .imageNotFound)
        let folder = try await session.object(at: settings.folder, of: "Folder")
        var location = ""
        if !settings.storage.isEmpty {
            location = try await session.object(at: settings.storage, of: "Datastore").reference(as: "datastore")
        }
        location += try await session.object(at: settings.resourcePool, of: "ResourcePool").reference(as: "pool")
        let devices = try await session.property("config.hardware.device", of: source).children
        let disk = try template.diskGiB.map { try Self.growingDisk(among: devices, to: $0) }
        let card = Self.replacingCards(among: devices, backing: try await backing(of: template.network, session))
        let arguments = """
            \(folder.reference(as: "folder"))<name>\(xml: request.name)</name>
            <spec>
              <location>\(location)</location><template>false</template>
              <config>
                <numCPUs>\(template.cpus ?? 0)</numCPUs><numCoresPerSocket>1</numCoresPerSocket>
                <memoryMB>\(template.memoryMiB ?? 0)</memoryMB>
                \(disk ?? "")\(card)
                \(Self.option("guestinfo.userdata", Base64.encode(Array(request.userData.utf8))))
                \(Self.option("guestinfo.userdata.encoding", "base64"))
              </config>
              <powerOn>true</powerOn>
            </spec>
            """
        return (source, arguments)
    }

    /// Returns the element that connects a network card to a standard or a distributed port group.
    private func backing(of path: String, _ session: VSphereSession) async throws -> String {
        let network = try await session.object(at: path, missing: .networkNotFound)
        switch network.type {
        case "Network":
            let name = try await session.property("name", of: network).markup
            return
                "<backing xsi:type='VirtualEthernetCardNetworkBackingInfo'><deviceName>\(name)</deviceName></backing>"
        case "DistributedVirtualPortgroup":
            let owner = try await session.property("config.distributedVirtualSwitch", of: network)
            let uuid = try await session.property("uuid", of: owner).markup
            let key = try await session.property("key", of: network).markup
            return """
                <backing xsi:type="VirtualEthernetCardDistributedVirtualPortBackingInfo">
                  <port><switchUuid>\(uuid)</switchUuid><portgroupKey>\(key)</portgroupKey></port>
                </backing>
                """
        default: throw ProviderError(.networkNotFound, "\(path) must be a standard or a distributed port group")
        }
    }

    private static func growingDisk(among devices: [XMLElement], to gibibytes: Int) throws -> String {
        guard let disk = devices.first(where: { $0.schemaType == "VirtualDisk" }) else {
            throw ProviderError(.imageNotFound, "machineTemplate.image names a template without a disk")
        }
        if gibibytes << 20 < (Int(disk["capacityInKB"].text) ?? 0) { throw ProviderError.diskTooSmall(gibibytes) }
        var markup = disk.markup
        for (name, size) in [("capacityInKB", gibibytes << 20), ("capacityInBytes", gibibytes << 30)] {
            markup = markup.replacing("<\(name)>\(disk[name].markup)<", with: "<\(name)>\(size)<")
        }
        return change("edit", "VirtualDisk", markup)
    }

    private static func replacingCards(among devices: [XMLElement], backing: String) -> String {
        let card = """
            <key>-1</key>\(backing)
            <connectable>
              <startConnected>true</startConnected><allowGuestControl>false</allowGuestControl>
              <connected>true</connected>
            </connectable>
            <addressType>generated</addressType>
            """
        let removals = devices.filter { $0["macAddress"].exists }.map { change("remove", $0.schemaType, $0.markup) }
        return removals.joined() + change("add", "VirtualVmxnet3", card)
    }

    private static func change(_ operation: String, _ type: String, _ markup: String) -> String {
        // vcsim has its own prefix for this namespace.
        let device = markup.replacing(" XMLSchema-instance:", with: " xsi:")
        return """
            <deviceChange xsi:type="VirtualDeviceConfigSpec">
              <operation>\(operation)</operation><device xsi:type="\(type)">\(device)</device>
            </deviceChange>
            """
    }

    private static func option(_ key: String, _ value: String) -> String {
        "<extraConfig xsi:type='OptionValue'><key>\(key)</key>"
            + "<value xsi:type='xsd:string'>\(value)</value></extraConfig>"
    }
}
