import CloudConfig
import CorbelAPI
import HostDisk

/// A disk of the machine that is being installed.
struct MachineDisk: Sendable, Hashable {
    /// The arguments of `lsblk` whose output ``list(_:without:)`` reads.
    static let lsblkArguments = [
        "--json", "--bytes", "--paths", "--output",
        "NAME,TYPE,SIZE,RM,RO,ROTA,TRAN,LOG-SEC,MOUNTPOINT,MODEL,SERIAL,WWN",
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
    var labels: [DiskSelector.Label: String] = [:]
    /// The devices of a multipath disk's other paths.
    var otherPaths: [String] = []
    /// The links to all paths in `/dev/disk/by-path` and `/dev/disk/by-id`.
    var links: [String] = []

    var gigabytes: Int64 { (size + 500_000_000) / 1_000_000_000 }
    var type: DiskSelector.DiskType { path.hasPrefix("/dev/nvme") ? .nvme : isRotational ? .hdd : .ssd }

    /// Returns the writable disks, without their states and links. The installer's own is left out, as it is mounted.
    ///
    /// - Parameter volume: The disk or partition with the site's user data, whose disk is left out too.
    static func list(_ lsblk: JSONValue, without volume: String?) -> [MachineDisk] {
        var disks: [MachineDisk] = []
        for entry in lsblk["blockdevices"]?.arrayValue ?? [] {
            guard let disk = MachineDisk(entry, without: volume) else { continue }
            // Only SCSI has several paths to one disk: the kernel itself combines those of NVMe. Cheap SATA disks and
            // USB enclosures may share all their labels.
            let mayHavePaths = disk.isBuiltIn && disk.path.hasPrefix("/dev/sd") && entry["tran"] != "sata"
            if mayHavePaths, disk.labels[.wwid] != nil,
                let first = disks.firstIndex(where: { $0.labels == disk.labels && $0.size == disk.size })
            {
                disks[first].otherPaths.append(disk.path)
            } else {
                disks.append(disk)
            }
        }
        return disks
    }

    /// Returns the disks as lines for a screen of 80 columns, with all that selects them.
    static func table(of disks: [MachineDisk]) -> [String] {
        let rows: [[String]] =
            [["DISK", "SIZE", "TYPE", "CONTENT", "MODEL", "SERIAL"]]
            + disks.map { disk in
                let content = disk.state == .empty || disk.state == .unfinished ? "empty" : "data"
                let labels = [disk.labels[.model] ?? "-", disk.labels[.serial] ?? "-"]
                return [disk.path, "\(disk.gigabytes)GB", disk.type.rawValue, content] + labels
            }
        let widths = rows[0].indices.dropLast().map { column in rows.map { $0[column].count }.max() ?? 0 }
        let lines = rows.map { row in
            zip(row, widths).map { $0 + String(repeating: " ", count: $1 - $0.count + 2) }.joined() + (row.last ?? "")
        }
        let details = disks.map { disk -> [String] in
            let place = disk.links.first { $0.hasPrefix("/dev/disk/by-path/") }
            return [place, disk.labels[.wwid].map { "wwid \($0)" }].compactMap { $0.map { "    \($0)" } }
        }
        return [lines[0]] + zip(lines.dropFirst(), details).flatMap { [$0] + $1 }
    }
}

extension MachineDisk {
    /// Reads an entry of `lsblk`; `nil` unless it is a disk that may be written.
    fileprivate init?(_ disk: JSONValue, without volume: String?) {
        let parts = [disk] + (disk["children"]?.arrayValue ?? [])
        guard let path = disk["name"]?.stringValue, let size = disk["size"]?.intValue, size > 0,
            disk["type"] == "disk", disk["ro"] != true, !path.hasPrefix("/dev/zram"), !path.contains("boot"),
            !parts.contains(where: { $0["mountpoint"]?.stringValue != nil || $0["name"]?.stringValue == volume })
        else { return nil }
        self.init(
            path: path, size: Int64(size), isBuiltIn: disk["rm"] != true && disk["tran"] != "usb",
            // A virtio disk claims to rotate, whatever it is stored on.
            isRotational: disk["rota"] == true && !path.hasPrefix("/dev/vd"),
            sectorSize: disk["log-sec"]?.intValue ?? DiskLayout.sectorSize)
        for (label, column) in [(DiskSelector.Label.model, "model"), (.serial, "serial"), (.wwid, "wwn")] {
            let words = (disk[column]?.stringValue ?? "").split(whereSeparator: \.isWhitespace)
            labels[label] = words.isEmpty ? nil : words.joined(separator: " ")
        }
    }
}
