public import CorbelAPI

/// A virtual machine of KubeVirt with one disk and the pod network.
public struct NewVirtualMachine: Sendable {
    public var namespace = "default"
    public var name = ""
    public var cores = 1
    public var memoryGiB = 2
    /// The URL of a disk image, or the name of a container image that contains one.
    public var image = ""
    /// The size of a persistent disk that CDI fills. Without it, the disk is a container disk, which a stop discards.
    public var diskGiB: Int?
    /// A public key that cloud-init gives to the image's default user.
    public var sshKey: String?

    public init() {}

    /// Whether the image is a file at a web server, which only CDI can fetch.
    public var isImageURL: Bool { image.hasPrefix("https://") || image.hasPrefix("http://") }

    /// The VirtualMachine, which starts at once.
    public var object: Unstructured {
        var volumes: [JSONValue] = [["name": "root", "containerDisk": ["image": .string(image)]]]
        var spec: JSONValue = ["runStrategy": "Always"]
        if let diskGiB {
            let disk = JSONValue.string("\(name)-root")
            // A node pulls through the site's mirror, and so also without a link to the internet.
            let source: JSONValue =
                isImageURL
                ? ["http": ["url": .string(image)]]
                : ["registry": ["url": .string("docker://\(image)"), "pullMethod": "node"]]
            let storage: JSONValue = ["resources": ["requests": ["storage": .string("\(diskGiB)Gi")]]]
            spec["dataVolumeTemplates"] = [
                ["metadata": ["name": disk], "spec": ["source": source, "storage": storage]]
            ]
            volumes = [["name": "root", "dataVolume": ["name": disk]]]
        }
        if let sshKey {
            let keys: JSONValue = ["ssh_authorized_keys": [.string(sshKey)]]
            volumes.append([
                "name": "cloud-init", "cloudInitNoCloud": ["userData": .string("#cloud-config\n\(keys.encodedText)\n")],
            ])
        }
        let disks = volumes.map { volume -> JSONValue in ["name": volume["name"] ?? "", "disk": ["bus": "virtio"]] }
        let domain: JSONValue = [
            "cpu": ["cores": JSONValue(cores)], "memory": ["guest": .string("\(memoryGiB)Gi")],
            "devices": ["disks": .array(disks), "interfaces": [["name": "default", "masquerade": [:]]]],
        ]
        // With LiveMigrate, a machine on a local disk would block every update of its host.
        spec["template", "spec"] = [
            "domain": domain, "volumes": .array(volumes), "networks": [["name": "default", "pod": [:]]],
            "evictionStrategy": "LiveMigrateIfPossible",
        ]
        return Unstructured(json: [
            "apiVersion": .string(WorkloadKind.virtualMachine.apiVersion), "kind": "VirtualMachine",
            "metadata": ["namespace": .string(namespace), "name": .string(name)], "spec": spec,
        ])
    }
}
