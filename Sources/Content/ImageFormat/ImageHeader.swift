public import CorbelAPI
public import OCI

/// What an image file contains, and for which machines.
public struct ImageHeader: Sendable, Hashable {
    public typealias Kind = ImageHeaderFormat.Kind

    public var kind: Kind
    public var name: String
    public var version: String
    /// The architecture as OCI names it, such as `amd64`.
    public var architecture: String

    public init(kind: Kind, name: String, version: String, architecture: String = Architecture.local.rawValue) {
        self.kind = kind
        self.name = name
        self.version = version
        self.architecture = architecture
    }

    /// Throws the `StatusError` `notAcceptable` unless the image is of this kind, and for this architecture.
    public func require(kind: Kind, architecture: String) throws {
        guard kind != self.kind || architecture != self.architecture else { return }
        throw StatusError(
            .notAcceptable,
            "\(name):\(version) is \(self.kind.noun) for \(self.architecture), "
                + "but \(kind.noun) for \(architecture) is needed: name another image")
    }
}

extension ImageHeader.Kind {
    /// The kind as messages name it, with its article.
    public var noun: String {
        switch self {
        case .system: "an OS image"
        case .kubernetes: "a Kubernetes image"
        case .agent: "an agent image"
        }
    }

    /// The type of the artifact in a registry.
    public var mediaType: MediaType {
        switch self {
        case .system: .systemImage
        case .kubernetes: .kubernetesImage
        case .agent: .agentImage
        }
    }
}

extension ImageHeader {
    init?(_ stored: ImageHeaderFormat) {
        guard let kind = stored.kind, let name = stored.name, let version = stored.version,
            let architecture = stored.architecture,
            // These are shown in terminals before anything is verified.
            (name + version + architecture).utf8.allSatisfy({ (0x20...0x7E).contains($0) })
        else { return nil }
        self.init(kind: kind, name: name, version: version, architecture: architecture)
    }

    var stored: ImageHeaderFormat {
        var stored = ImageHeaderFormat()
        stored.kind = kind
        stored.name = name
        stored.version = version
        stored.architecture = architecture
        return stored
    }
}
