import APIMachinery
public import CorbelAPI

/// A VirtualMachine of KubeVirt (`kubevirt.io/v1`). Changes keep all fields that they do not concern.
public struct VirtualMachine: Resource {
    public enum Firmware: String, Sendable, CaseIterable {
        case bios = "BIOS"
        case uefi = "UEFI"
        case secureBoot = "UEFI with Secure Boot"
    }

    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// Creates a machine without disks and networks, which starts at once.
    public init(namespace: String, name: String) {
        json = [
            "apiVersion": "kubevirt.io/v1", "kind": "VirtualMachine",
            "metadata": ["namespace": .string(namespace), "name": .string(name)], "spec": ["runStrategy": "Always"],
        ]
        // With LiveMigrate, a machine on a local disk would block every update of its host.
        template = [
            "evictionStrategy": "LiveMigrateIfPossible", "domain": ["devices": ["autoattachPodInterface": false]],
        ]
    }

    /// The spec of the machine's instances.
    var template: JSONValue {
        get { json["spec", "template", "spec"] ?? [:] }
        set { json["spec", "template", "spec"] = newValue }
    }

    var domain: JSONValue {
        get { template["domain"] ?? [:] }
        set { template["domain"] = newValue }
    }

    /// Whether an instance exists or is about to.
    public var isWanted: Bool {
        spec["runStrategy"] == "Always" || spec["running"] == true || status["created"] == true
    }

    /// Whether an instance type sets the processors and the memory, which then cannot be set here.
    public var hasInstanceType: Bool { spec["instancetype"] != nil }

    /// The number of virtual processors. Setting another number replaces their topology by one socket.
    public var processors: Int {
        get { ["sockets", "cores", "threads"].reduce(1) { $0 * min(max(domain["cpu", $1]?.intValue ?? 1, 1), 4096) } }
        set {
            guard newValue != processors || domain["cpu"] == nil else { return }
            domain["cpu", "sockets"] = nil
            domain["cpu", "threads"] = nil
            domain["cpu", "cores"] = JSONValue(newValue)
        }
    }

    /// The guest's memory in MiB; 0 if the object does not state it.
    public var memoryMiB: Int {
        get {
            let resources = domain["resources", "requests", "memory"] ?? domain["resources", "limits", "memory"]
            let quantity = domain["memory", "guest"] ?? resources ?? "0"
            let thousandths = ResourceAmounts(json: ["memory": quantity]).thousandths["memory"] ?? 0
            return Int(min(thousandths / 1000 / 0x1p20, 0x1p40))
        }
        set {
            guard newValue != memoryMiB else { return }
            domain["memory", "guest"] = .string("\(newValue)Mi")
            // The pod would keep its former size, and a larger guest would be killed.
            for bound in ["requests", "limits"] where domain["resources", bound, "memory"] != nil {
                domain["resources", bound, "memory"] = nil
            }
        }
    }

    public var firmware: Firmware {
        domain["firmware", "bootloader", "efi"].map { $0["secureBoot"] == false ? .uefi : .secureBoot } ?? .bios
    }

    /// - Parameter keepsVariables: Whether UEFI's variables outlast a stop. An installer such as Debian's records its
    ///   boot loader only there. KubeVirt keeps them in a claim of the default StorageClass.
    public mutating func setFirmware(_ firmware: Firmware, keepsVariables: Bool) {
        let efi: JSONValue = ["secureBoot": .bool(firmware == .secureBoot), "persistent": .bool(keepsVariables)]
        domain["firmware", "bootloader"] = firmware == .bios ? ["bios": [:]] : ["efi": efi]
        if firmware == .secureBoot { domain["features", "smm"] = ["enabled": true] }
    }

    /// Has cloud-init give a public key to the image's default user.
    public mutating func authorize(sshKey: String) {
        let keys: JSONValue = ["ssh_authorized_keys": [.string(sshKey)]]
        let volume: JSONValue = ["cloudInitNoCloud": ["userData": .string("#cloud-config\n\(keys.encodedText)\n")]]
        attach(volume, as: "cloud-init", device: ["disk": ["bus": devices.bus]])
    }
}

extension JSONValue {
    /// The elements of a list of Kubernetes' API, which may be absent.
    subscript(list path: String...) -> [JSONValue] {
        get { self[path: path]?.arrayValue ?? [] }
        set { self[path: path] = .array(newValue) }
    }

    var name: String { self["name"]?.stringValue ?? "" }
}
