/// What a macro refers to.
enum MacroReference: Hashable {
    case variable(String)
    /// A value of a pack; the path has at least one component.
    case pack(String, path: [String])
    case system(SystemMacro)

    /// Parses an expression such as `.corbel.var.domain`. Returns `nil` if it is not a macro that Corbel knows.
    init?(_ expression: String) {
        let parts = expression.split(separator: ".", omittingEmptySubsequences: false).map(String.init)
        let isWellFormed = parts.dropFirst().allSatisfy { part in
            !part.isEmpty && !part.contains { $0.isWhitespace || "|(){}\"'".contains($0) }
        }
        guard isWellFormed, parts.count >= 4, parts[0].isEmpty, ["corbel", "spectro"].contains(parts[1])
        else { return nil }
        let names = Array(parts[3...])
        switch parts[2] {
        // Palette defines its own macros for a project; here they are variables.
        case "var" where names.count == 1, "macro" where names.count == 1: self = .variable(names[0])
        case "pack" where names.count >= 2: self = .pack(names[0], path: Array(names.dropFirst()))
        case "system":
            guard let system = SystemMacro(rawValue: names.joined(separator: ".")) else { return nil }
            self = .system(system)
        default: return nil
        }
    }

    /// Returns the right spelling of a reference that lacks its first dot or has capitals; `nil` if there is none.
    static func corrected(_ expression: String) -> String? {
        let parts = expression.trimmingPrefix(".").split(separator: ".", omittingEmptySubsequences: false)
        let text = parts.enumerated().map { "." + ($0.offset < 2 ? $0.element.lowercased() : String($0.element)) }
        return MacroReference(text.joined()) == nil ? nil : text.joined()
    }

    /// The allowed macros, for messages.
    static let known =
        "macros are {{ .corbel.var.<name> }}, {{ .corbel.pack.<pack>.<path> }} and {{ .corbel.system.<name> }} with "
        + SystemMacro.allCases.filter(\.hasValue).map(\.rawValue).joined(separator: ", ")

    /// The reference as it appears in a revision's `imageInputs`.
    var inputName: String {
        switch self {
        case .variable(let name): "var.\(name)"
        case .pack(let pack, let path): "pack.\(pack).\(path.joined(separator: "."))"
        case .system(let system): "system.\(system.rawValue)"
        }
    }
}

/// A value that Corbel provides about a cluster.
enum SystemMacro: String, CaseIterable, Hashable {
    case clusterName = "cluster.name"
    case clusterUID = "cluster.uid"
    case clusterNamespace = "cluster.namespace"
    case kubernetesVersion = "kubernetes.version"
    case projectName = "project.name"
    case profileName = "clusterprofile.name"
    case profileVersion = "clusterprofile.version"
    case infraProfileName = "clusterprofile.infra.name"
    case infraProfileVersion = "clusterprofile.infra.version"
    case profileUID = "clusterprofile.uid"
    case infraProfileUID = "clusterprofile.infra.uid"
    case endpoint = "cluster.kubevip"
    case podCIDR = "cluster.podCIDR"
    case cloudType = "cloud.type"
    // Palette's macros for what Corbel does not have.
    case userName = "user.name"
    case userUID = "user.uid"
    case userEmail = "user.email"
    case tenantUID = "tenant.uid"
    case projectUID = "project.uid"
    case accountName = "cloudaccount.name"
    case accountUID = "cloudaccount.uid"
    case cloudRegion = "cloud.region"
    case proxyServer = "reverseproxy.server"
    case proxyPort = "reverseproxy.port"
    case proxyProtocol = "reverseproxy.protocol"
    case proxyHostPort = "reverseproxy.vhostport"

    /// Whether Corbel has what the macro refers to. The others work only with `default`.
    var hasValue: Bool { Self.allCases.prefix { $0 != .userName }.contains(self) }

    /// Why the macro may have no value, as the end of a sentence.
    var absence: String {
        if self == .endpoint { return "has no value: set spec.network.controlPlaneEndpoint.host" }
        return hasValue ? "is not known yet" : "has no value in Corbel: use a variable, or add `| default \"…\"`"
    }
}
