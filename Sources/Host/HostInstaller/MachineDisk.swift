import CorbelAPI
import HostDisk

/// A disk of the machine that is being installed.
struct MachineDisk: Sendable, Hashable {
    /// The arguments of `lsblk` whose output ``list(_:without:)`` reads.
    static let lsblkArguments = [
        "--json", "--bytes", "--paths", "--output", "NAME,TYPE,SIZE,RM,RO,ROTA,TRAN,LOG-SEC,MOUNTPOINT",
    ]

    /// The device, such as `/dev/sda`.
    var path: String
    /// The size in bytes.
    var size: Int64
    var state = DiskState.used
    /// Whether the disk is neither removable nor connected by USB.
    var isBuiltIn = true
    var isRotational = false
    var sectorSize = DiskLayout.sectorSize

    /// Returns the writable disks, without their states. The installer's own is left out, as it is mounted.
    ///
    /// - Parameter volume: The disk or partition with the site's user data, whose disk is left out too.
    static func list(_ lsblk: JSONValue, without volume: String?) -> [MachineDisk] {
        (lsblk["blockdevices"]?.arrayValue ?? []).compactMap { disk -> MachineDisk? in
            let parts = [disk] + (disk["children"]?.arrayValue ?? [])
            guard let path = disk["name"]?.stringValue, let size = disk["size"]?.intValue, size > 0,
                disk["type"] == "disk", disk["ro"] != true, !path.hasPrefix("/dev/zram"), !path.contains("boot"),
                !parts.contains(where: { $0["mountpoint"]?.stringValue != nil || $0["name"]?.stringValue == volume })
            else { return nil }
            return MachineDisk(
                path: path, size: Int64(size), isBuiltIn: disk["rm"] != true && disk["tran"] != "usb",
                // A virtio disk claims to rotate, whatever it is stored on.
                isRotational: disk["rota"] == true && !path.hasPrefix("/dev/vd"),
                sectorSize: disk["log-sec"]?.intValue ?? DiskLayout.sectorSize)
        }
    }
}
