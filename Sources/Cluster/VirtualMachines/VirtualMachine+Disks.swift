public import CorbelAPI

extension VirtualMachine {
    /// A disk or a CD.
    public struct Disk: Sendable, Hashable {
        public let name: String
        /// The PersistentVolumeClaim, and the DataVolume if there is one; `nil` if a stop discards what is written.
        public let claim: String?
        public let isCD: Bool
    }

    /// What a guest's disks and network interfaces look like to it.
    public enum Devices: Sendable {
        case virtio
        /// SATA and Intel's e1000e, for a guest without virtio drivers, such as Windows' installer.
        case emulated

        var bus: JSONValue { self == .virtio ? "virtio" : "sata" }
    }

    /// The disks in the order of the volumes, without those of cloud-init.
    public var disks: [Disk] {
        let drives = Set(domain[list: "devices", "disks"].filter { $0["cdrom"] != nil }.map(\.name))
        return template[list: "volumes"].filter { $0["cloudInitNoCloud"] == nil && $0["cloudInitConfigDrive"] == nil }
            .map { volume in
                let claim = volume["dataVolume", "name"] ?? volume["persistentVolumeClaim", "claimName"]
                return Disk(name: volume.name, claim: claim?.stringValue, isCD: drives.contains(volume.name))
            }
    }

    /// All but the first disk, which has the system.
    public var removableDisks: [Disk] {
        let all = disks
        let system = all.first { !$0.isCD }
        return all.filter { $0 != system }
    }

    /// The kind of the first disk, which further disks and interfaces should share. KubeVirt's default is SATA.
    public var devices: Devices {
        ["virtio", "scsi"].contains(domain[list: "devices", "disks"].first?["disk", "bus"]) ? .virtio : .emulated
    }

    /// Returns whether Kubernetes deletes a PersistentVolumeClaim together with the machine.
    public func owns(_ claim: some Resource) -> Bool {
        claim.ownerReferences.contains { $0.uid == uid }
            || spec[list: "dataVolumeTemplates"].contains { $0["metadata"]?.name == claim.name }
    }

    /// Adds a persistent disk or CD, which CDI fills. It is deleted with the machine.
    ///
    /// - Parameters:
    ///   - suffix: Makes the name of the claim unique, so that no claim of an earlier disk is taken for it.
    ///   - devices: `nil` for a CD.
    public mutating func addDisk(
        from source: DiskSource, gibibytes: Int, on storage: DiskStorage, suffix: String, devices: Devices?
    ) {
        let disk = nextDiskName(isCD: devices == nil)
        let claim = JSONValue.string("\(name)-\(disk)-\(suffix)")
        let spec: JSONValue = ["source": source.json, "storage": storage.request(bytes: Int64(gibibytes) << 30)]
        self.spec[list: "dataVolumeTemplates"].append(["metadata": ["name": claim], "spec": spec])
        attachInBootOrder(["dataVolume": ["name": claim]], as: disk, devices: devices)
    }

    /// Adds a disk from a container image. A stop discards what the guest has written to it.
    public mutating func addContainerDisk(_ image: String, devices: Devices) {
        attachInBootOrder(["containerDisk": ["image": .string(image)]], as: nextDiskName(isCD: false), devices: devices)
    }

    /// Removes a disk or a CD from the machine. Its DataVolume stays.
    public mutating func remove(_ disk: Disk) {
        template[list: "volumes"].removeAll { $0.name == disk.name }
        domain[list: "devices", "disks"].removeAll { $0.name == disk.name }
        spec[list: "dataVolumeTemplates"].removeAll { $0["metadata"]?.name == disk.claim }
    }

    func nextDiskName(isCD: Bool) -> String {
        template[list: "volumes"].unusedName(isCD ? "cd" : "disk")
    }

    /// The firmware tries the first disk and then the first CD, so an installer runs only while that disk is blank.
    private mutating func attachInBootOrder(_ volume: JSONValue, as name: String, devices: Devices?) {
        var device: JSONValue = devices.map { ["disk": ["bus": $0.bus]] } ?? ["cdrom": ["bus": "sata"]]
        if disks.isEmpty || devices == nil && !disks.contains(where: \.isCD) {
            device["bootOrder"] = devices == nil ? 2 : 1
        }
        attach(volume, as: name, device: device)
    }

    mutating func attach(_ volume: JSONValue, as name: String, device: JSONValue) {
        var (volume, device) = (volume, device)
        volume["name"] = .string(name)
        device["name"] = .string(name)
        // KubeVirt would put the volumes that have no device behind the new one, which would then boot first.
        let listed = Set((domain[list: "devices", "disks"] + domain[list: "devices", "filesystems"]).map(\.name))
        for other in template[list: "volumes"] where !listed.contains(other.name) {
            domain[list: "devices", "disks"].append(["name": .string(other.name)])
        }
        template[list: "volumes"].append(volume)
        domain[list: "devices", "disks"].append(device)
    }
}

extension [JSONValue] {
    /// Returns the first of `PREFIX-1`, `PREFIX-2`, … that no element has as its name.
    func unusedName(_ prefix: String) -> String {
        let taken = Set(map(\.name))
        var number = 1
        while taken.contains("\(prefix)-\(number)") { number += 1 }
        return "\(prefix)-\(number)"
    }
}
