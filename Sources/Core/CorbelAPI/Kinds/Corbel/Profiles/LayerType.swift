/// The place of a layer in the stack. The order of the cases is the order of installation.
public enum LayerType: String, CaseIterable, Comparable, FieldValue {
    case os, k8s, cni, csi, addon

    /// Whether a cluster has exactly one such layer, from its infra or full profile.
    public var isInfrastructure: Bool { self != .addon }

    /// The name of the layer type in messages.
    public var title: String {
        switch self {
        case .os: "OS"
        case .k8s: "Kubernetes"
        case .cni: "network (CNI)"
        case .csi: "storage (CSI)"
        case .addon: "add-on"
        }
    }

    private var rank: Int { Self.allCases.firstIndex(of: self) ?? 0 }

    public static func < (left: LayerType, right: LayerType) -> Bool { left.rank < right.rank }
}
