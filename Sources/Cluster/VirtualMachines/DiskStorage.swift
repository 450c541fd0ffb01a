public import CorbelAPI

/// What CDI fills a new disk with.
public enum DiskSource: Sendable, Hashable {
    case blank
    /// A file that the user uploads once the volume is ready.
    case upload
    /// A file at a web server, which the site downloads.
    case url(String)
    /// A container image that has the file in `/disk`.
    case containerImage(String)

    var json: JSONValue {
        switch self {
        case .blank: ["blank": [:]]
        case .upload: ["upload": [:]]
        case .url(let url): ["http": ["url": .string(url)]]
        // A node pulls through the site's mirror, and so also without a link to the internet.
        case .containerImage(let image): ["registry": ["url": .string("docker://\(image)"), "pullMethod": "node"]]
        }
    }
}

/// A StorageClass, with the modes in which it holds the disks of virtual machines.
public struct DiskStorage: Sendable, Hashable {
    public let className: String
    /// Whether several nodes can use a volume at once, which a live migration needs.
    public let isShared: Bool
    public let isBlock: Bool

    init(className: String, isShared: Bool = false, isBlock: Bool = false) {
        self.className = className
        self.isShared = isShared
        self.isBlock = isBlock
    }

    /// Mark the default class for virtual machines, and that for all claims.
    public static let defaultAnnotations = [
        "storageclass.kubevirt.io/is-default-virt-class", "storageclass.kubernetes.io/is-default-class",
    ]

    /// Returns a site's classes, with the default for virtual machines first, and then the default for all claims.
    ///
    /// - Parameter profiles: CDI's StorageProfiles. CDI would refuse a class whose provisioner it does not know, such
    ///   as that of the starter's local volumes. Such a class gets the modes that every provisioner has.
    public static func all(of classes: [Unstructured], profiles: [Unstructured]) -> [DiskStorage] {
        let defaults = defaultAnnotations
        let rank = { (item: Unstructured) in defaults.firstIndex { item.annotation($0) == "true" } ?? defaults.count }
        return classes.sorted { (rank($0), $0.name) < (rank($1), $1.name) }.map { item in
            let modes = profiles.first { $0.name == item.name }?.status[list: "claimPropertySets"] ?? []
            let shared = modes.first { $0[list: "accessModes"].contains("ReadWriteMany") }
            return DiskStorage(
                className: item.name, isShared: shared != nil,
                isBlock: (shared ?? modes.first)?["volumeMode"] == "Block")
        }
    }

    /// The same class for files, which one pod uses at a time.
    var forFiles: DiskStorage { DiskStorage(className: className, isShared: isShared && !isBlock) }

    /// Returns the spec of a PersistentVolumeClaim, or the `storage` of a DataVolume.
    func request(bytes: Int64) -> JSONValue {
        [
            "storageClassName": .string(className), "accessModes": [isShared ? "ReadWriteMany" : "ReadWriteOnce"],
            "volumeMode": isBlock ? "Block" : "Filesystem",
            "resources": ["requests": ["storage": .string("\((bytes + (1 << 20) - 1) >> 20)Mi")]],
        ]
    }
}
