import Accounts
import CorbelAPI
import Effects

// The probes of paths that discovery does not list. No write changes the victim's objects for the other probes.
extension Probe {
    static var accounts: [Probe] {
        let base = "\(AccountAPI.pathPrefix)v1alpha1/namespaces/\(tenant.systemNamespace)"
        return [
            Probe(path: "\(base)/signins", isTargeted: false),
            Probe(path: "\(base)/apikeys", isTargeted: false),
            Probe(path: "\(base)/sessions", isTargeted: false),
            Probe(method: "PUT", path: "\(base)/passwords/\(name)", body: ["password": "short"]),
            Probe(method: "DELETE", path: "\(base)/lockouts/\(name)"),
            Probe(method: "POST", path: "\(base)/apikeys", body: ["user": .string(name), "validity": 60]),
            Probe(method: "DELETE", path: "\(base)/apikeys/other"),
            Probe(method: "DELETE", path: "\(base)/sessions/other"),
            Probe(method: "POST", path: "\(base)/setupcodes", isClusterScoped: true),
        ]
    }

    static var administration: [Probe] {
        let base = "/admin/v1"
        let reads = ["status", "storage", "certificate", "backups"].map {
            Probe(path: "\(base)/\($0)", isClusterScoped: true)
        }
        return reads + [
            Probe(method: "PUT", path: "\(base)/certificate", isClusterScoped: true),
            Probe(method: "DELETE", path: "\(base)/certificate", isClusterScoped: true),
            Probe(method: "POST", path: "\(base)/backups?verify=other", isClusterScoped: true),
            Probe(method: "PUT", path: "\(base)/backups", isClusterScoped: true),
            Probe(method: "POST", path: "\(base)/recoverykey", isClusterScoped: true),
            Probe(path: "\(base)/audit", isTargeted: false, findsVictim: true),
            Probe(path: "\(base)/audit?project=\(project)", isTargeted: false, findsVictim: true),
            Probe(path: "\(base)/audit?tenant=\(tenant)", findsVictim: true),
        ]
    }

    /// Returns the pages of the console. The audit log comes before those that name the victim, since it shows a
    /// tenant what its own users have tried.
    static func console(token: String) -> [Probe] {
        let headers: [HTTPRequest.Header] = [.init("Accept", "text/html"), .init("Authorization", "Bearer \(token)")]
        func page(_ path: String, isTargeted: Bool = true, isSystem: Bool = false, finds: Bool = false) -> Probe {
            Probe(
                path: path, headers: headers, isTargeted: isTargeted, isClusterScoped: isSystem, findsVictim: finds,
                isPage: true)
        }
        let lists = [
            "/", "/hosts", "/registration", "/profiles", "/packs", "/alerts/receivers", "/rollouts", "/patches",
            "/rollouts/quarantine",
        ]
        let settings = ["projects", "users", "teams", "roles", "api-keys", "sessions", "registries", "account"]
        var probes = [page("/audit", isTargeted: false), page("/alerts", isTargeted: false)]
        probes += lists.map { page($0, isTargeted: false, finds: true) }
        probes += settings.map { page("/settings/\($0)", isTargeted: false) }
        let system = [
            "", "/tenants", "/registries", "/storage", "/certificate", "/backups", "/backups/policy",
            "/backups/recovery-key",
        ]
        probes += system.map { page("/system\($0)", isSystem: true) }
        probes += lists.map { page("\($0)?project=\(project)", finds: true) }
        probes += ["alerts/receivers", "clusters", "hosts", "updates", "profiles", "rollouts"].map {
            page("/\($0)/\(project)/\(name)")
        }
        return probes
    }
}
