/// One of a host's two A/B partitions, each of which holds an operating system and its Kubernetes binaries.
public enum Slot: String, CaseIterable, Comparable, Sendable {
    case a = "A"
    case b = "B"

    public var other: Slot { self == .a ? .b : .a }

    public static func < (left: Slot, right: Slot) -> Bool { left.rawValue < right.rawValue }
}
