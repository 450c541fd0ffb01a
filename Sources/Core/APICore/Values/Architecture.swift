/// The architecture of a host's processor, as OCI and Kubernetes name it.
public enum Architecture: String, CaseIterable, Sendable {
    case amd64
    case arm64

    /// The architecture that this program runs on.
    public static var local: Architecture {
        #if arch(arm64)
            .arm64
        #else
            .amd64
        #endif
    }

    /// The platform of container images, such as `linux/amd64`.
    public var platform: String { "linux/\(rawValue)" }
}
