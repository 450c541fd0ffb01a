import CorbelAPI
import XML

/// Domains of libvirt with QEMU. Each has an overlay of the image, and a `cidata` volume with its user data.
///
/// A domain is defined before its volumes and undefined after them, so whatever is interrupted can still be found.
struct LibvirtProvider: MachineProvider {
    let settings: InfrastructureSpec
    let credentials: [String: String]
    let effects: ProviderFactory

    private var pool: String { "--pool=\(settings.storage)" }

    func check(_ template: InstanceTemplate) async throws {
        _ = try await connected { try await image(of: template, $0) }
    }

    func create(_ request: InstanceRequest) async throws {
        try await connected { virsh in
            let existing = try await instances(of: request.owner, virsh).first { $0.name == request.name }
            if existing?.power == .on { return }
            let image = try await self.image(of: request.template, virsh)
            try await define(request, beside: image, exists: existing != nil, virsh)
            try await createVolumes(for: request, from: image, virsh)
            try await virsh("autostart", request.name)
            try await virsh("start", request.name)
        }
    }

    func find(owner: String) async throws -> [Instance] { try await connected { try await instances(of: owner, $0) } }

    func delete(_ instance: Instance) async throws {
        let gone = ["failed to get domain", "domain is not running", "Storage volume not found"]
        try await connected { virsh in
            try await virsh("destroy", instance.id, accepting: gone)
            try await virsh("vol-delete", pool, "\(instance.id).qcow2", accepting: gone)
            try await virsh("vol-delete", pool, "\(instance.id).iso", accepting: gone)
            try await virsh(
                "undefine", instance.id, "--nvram", "--managed-save", "--snapshots-metadata", accepting: gone)
        }
    }

    private func connected<Value>(_ body: (Virsh) async throws -> Value) async throws -> Value {
        try await Virsh.with(settings.endpoint, credentials: credentials, effects: effects, body)
    }

    private func instances(of owner: String, _ virsh: Virsh) async throws -> [Instance] {
        func names(_ filter: String) async throws -> [String] {
            let lines = try await virsh("list", "--name", filter).split(separator: UInt8(ascii: "\n"))
            return lines.map { String(repairing: $0) }.filter { $0.hasPrefix(owner + "-") }
        }
        let (all, running) = (try await names("--all"), try await names("--state-running"))
        return all.map { Instance(id: $0, name: $0, power: running.contains($0) ? .on : .off) }
    }

    /// Checks a template, and returns the description of its image.
    private func image(of template: InstanceTemplate, _ virsh: Virsh) async throws -> XMLElement {
        try await virsh("net-info", "--network=\(template.network)")
        let image = try await XMLElement(document: virsh("vol-dumpxml", pool, "--vol=\(template.image)"))["volume"]
        guard image.type == "file" else {
            throw ProviderError(.invalid, "storage: \(settings.storage) must be a pool of files, such as a directory")
        }
        if let size = template.diskGiB, size << 30 < (Int(image["capacity"].text) ?? 0) {
            throw ProviderError.diskTooSmall(size)
        }
        return image
    }

    /// A domain that has failed to start is defined again, since its template may request less by now.
    private func define(
        _ request: InstanceRequest, beside image: XMLElement, exists: Bool, _ virsh: Virsh
    ) async throws {
        var identity = ""
        if exists {
            let line = String(repairing: try await virsh("domuuid", request.name))
            identity = "<uuid>\(xml: String(line.prefix(36)))</uuid>"
        }
        let host = try await XMLElement(document: virsh("domcapabilities"))["domainCapabilities"]
        try await virsh.write(Self.domain(for: request, identity: identity, beside: image, on: host), to: "domain.xml")
        try await virsh("define", "domain.xml")
    }

    private func createVolumes(for request: InstanceRequest, from image: XMLElement, _ virsh: Virsh) async throws {
        let capacity = request.template.diskGiB.map { "\($0)GiB" } ?? image["capacity"].text
        let exists = ["exists already", "already exists"]
        try await virsh(
            "vol-create-as", pool, "\(request.name).qcow2", "--capacity=\(capacity)", "--format=qcow2",
            "--backing-vol=\(request.template.image)", "--backing-vol-format=\(image["target", "format"].type)",
            accepting: exists)
        try await virsh.write(request.userData, to: "user-data")
        let options = ["-as", "mkisofs", "-volid", "cidata", "-rational-rock", "-o", "cidata.iso", "user-data"]
        try await virsh.run("xorriso", options, as: "xorriso")
        try await virsh("vol-create-as", pool, "\(request.name).iso", "--capacity=0", "--format=raw", accepting: exists)
        try await virsh("vol-upload", pool, "\(request.name).iso", "cidata.iso")
    }

    /// Disks are named by their paths, because libvirt's AppArmor profiles do not cover those named as volumes.
    private static func domain(
        for request: InstanceRequest, identity: String, beside image: XMLElement, on host: XMLElement
    ) -> String {
        let directory = image["target", "path"].text.split(separator: "/").dropLast().joined(separator: "/")
        let (path, template) = ("/\(directory)/\(request.name)", request.template)
        let system =
            host["arch"].text == "aarch64"
            ? "<os firmware='efi'><type machine='virt'>" : "<os><bios useserial='yes'/><type>"
        return """
            <domain type='\(xml: host["domain"].text)'>
              <name>\(xml: request.name)</name>\(identity)
              <vcpu>\(template.cpus ?? 0)</vcpu>
              <memory unit='MiB'>\(template.memoryMiB ?? 0)</memory>
              \(system)hvm</type></os>
              <features><acpi/></features>
              <cpu mode='maximum'/>
              <devices>
                <disk type='file'>
                  <driver type='qcow2'/><source file='\(xml: path).qcow2'/><target dev='vda' bus='virtio'/>
                </disk>
                <disk type='file'>
                  <driver type='raw'/><source file='\(xml: path).iso'/><target dev='vdb' bus='virtio'/><readonly/>
                </disk>
                <interface type='network'><source network='\(xml: template.network)'/><model type='virtio'/></interface>
                <watchdog model='i6300esb' action='reset'/>
                <rng model='virtio'><backend model='builtin'/></rng>
                <serial type='pty'><log file='/var/log/libvirt/qemu/\(xml: request.name)-console.log'/></serial>
              </devices>
            </domain>
            """
    }
}
