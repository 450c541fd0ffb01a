import CorbelAPI

extension ImageHeader {
    /// Whether the image is for ARM64 hosts.
    public var isForARM64: Bool { architecture == Architecture.arm64.rawValue }

    /// The version as a tag, followed by `-arm64` for ARM64. Tags cannot contain `+`, for which Helm writes `_`.
    public var tag: String { version.replacing("+", with: "_") + (isForARM64 ? "-arm64" : "") }

    /// The name under which the image is pushed unless another is given, such as `corbel/debian:1.0.0`.
    public var reference: String { "corbel/\(name):\(tag)" }
}
