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
        guard isWellFormed, parts.count >= 4, parts[0].isEmpty else { return nil }
        let names = Array(parts[3...])
        switch parts[2] {
        case "var" where names.count == 1: self = .variable(names[0])
        case "pack" where names.count >= 2: self = .pack(names[0], path: Array(names.dropFirst()))
        case "system":
            guard let system = SystemMacro(rawValue: names.joined(separator: ".")) else { return nil }
            self = .system(system)
        default: return nil
        }
    }

    /// The allowed macros, for messages.
    static let known =
        "macros are {{ .corbel.var.<name> }}, {{ .corbel.pack.<pack>.<path> }} and {{ .corbel.system.<name> }} with "
        + SystemMacro.allCases.map(\.rawValue).joined(separator: ", ") + "; functions are not supported"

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
}
