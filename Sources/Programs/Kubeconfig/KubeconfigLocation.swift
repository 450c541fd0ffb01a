import Reports

/// The location of the kubeconfig: the files that the user named, or the first default path that exists.
struct KubeconfigLocation: Hashable {
    /// A possible location, and the setting that it comes from.
    struct Candidate: Hashable {
        /// One file, or all that `$KUBECONFIG` lists. Those that exist are merged.
        var paths: [String]
        var source: String
        /// Whether the user named a single file, so that it must exist.
        var isNamed: Bool
    }

    /// Where the hub of the Debian package writes its kubeconfig.
    static let ofService = "/var/lib/corbel/admin.kubeconfig"

    let candidates: [Candidate]

    init(option: String?, environment: [String: String]) {
        if let option {
            candidates = [Candidate(paths: [option], source: "--kubeconfig", isNamed: true)]
        } else if let path = environment["CORBEL_KUBECONFIG"], !path.isEmpty {
            candidates = [Candidate(paths: [path], source: "$CORBEL_KUBECONFIG", isNamed: true)]
        } else {
            let listed = (environment["KUBECONFIG"] ?? "").split(separator: ":").map(String.init)
            // As in kubectl, $KUBECONFIG replaces ~/.kube/config.
            let defaults = [environment["HOME"].map { "\($0)/.kube/config" }, Self.ofService].compactMap(\.self).map {
                Candidate(paths: [$0], source: "default", isNamed: false)
            }
            let variable = Candidate(paths: listed, source: "$KUBECONFIG", isNamed: listed.count == 1)
            candidates = listed.isEmpty ? defaults : [variable]
        }
    }

    static let missingHint =
        "`corbel serve` writes admin.kubeconfig into its data directory; "
        + "pass it with --kubeconfig or $CORBEL_KUBECONFIG"

    /// The failure to report if none of the candidates exists.
    var missing: UserFacingError {
        if let named = candidates.first, named.isNamed {
            return UserFacingError(
                "there is no kubeconfig at \(named.paths[0]), which is set by \(named.source)", hint: Self.missingHint)
        }
        let tried = candidates.flatMap(\.paths).joined(separator: ", ")
        return UserFacingError("there is no kubeconfig; tried \(tried)", hint: Self.missingHint)
    }
}
