import CorbelAPI

/// A resource whose usage hosts report. The raw value is its label.
enum HostResource: String, CaseIterable {
    case cpu = "CPU"
    case memory = "Memory"
    case disk = "Disk"

    /// Returns the usage in per cent; `nil` until the host has measured for five minutes.
    func usage(of member: MemberStatus) -> Int? {
        switch self {
        case .cpu: member.resources.cpu
        case .memory: member.resources.memory
        case .disk: member.resources.disk
        }
    }

    /// Hosts round down to steps of ten, so a report stands for a range.
    static func text(_ percent: Int) -> String { percent >= 100 ? "100 %" : "\(percent)–\(percent + 10) %" }
}
