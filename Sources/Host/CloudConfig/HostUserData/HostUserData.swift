import APIMachinery
public import CorbelAPI

/// A host's own user data: one cloud-config document with its registration, its site properties, the options of its
/// installation, and anything else that a cloud-config may contain.
///
/// Corbel's keys are below `corbel`. Palette's keys below `stylus` are translated to them.
public struct HostUserData: Sendable {
    /// Where a host keeps its user data, as JSON.
    public static let path = "/var/lib/corbel/user-data.json"
    /// The groups whose members, like root, may change the host in its local UI.
    public static let administratorGroups: Set<Substring> = ["corbel-admin", "sudo", "wheel"]

    /// How the host registers. Any part may be missing, since a site's document only adds to the installer's.
    public let registration: Registration
    /// The site properties. The credentials of the proxy are in its URL.
    public let site: SiteProperties
    /// The port of the local UI; 0 turns it off, and `nil` stands for the default.
    public let localUIPort: Int?
    public let install: InstallOptions
    /// The rest of the document, for ``UserData``, which validates it.
    public let cloudConfig: JSONValue
    /// The keys that have no effect, each as `path: reason`.
    public let warnings: [String]

    public struct Registration: Sendable, Hashable {
        /// The hub, `https://…`.
        public var hubURL: String?
        /// The hub's CA in PEM format: `corbel.hub.ca`, or else the site's CAs.
        public var ca: String?
        public var token: String?
        /// The project of a host without a token.
        public var project: String?
        /// The host's name; if `nil`, it is made of `prefix` and the machine's ID.
        public var name: String?
        public var prefix: String?
        /// The labels that the EdgeHost is created with.
        public var labels: [String: String] = [:]
        /// The files that may contain the machine's ID, in order of preference.
        public var idPaths: [String] = []
        /// Whether the hub runs on the site's own hosts, so that a technician links the host to it.
        public var isLocal = false
        /// The site that has created the machine, and that takes its token in place of the hub.
        public var join: JSONValue?
    }

    /// - Throws: ``StatusError`` (`Invalid`) that names each invalid key of `corbel`, `stylus` and `install` as it is
    ///   written in the document. It repeats no token or password.
    public init(_ document: JSONValue) throws {
        var problems: [FieldError] = []
        self.init(document, &problems)
        guard problems.isEmpty else { throw StatusError.invalid(GroupKind("", "UserData"), "user-data", problems) }
    }

    /// Returns all errors and warnings of a document, with those of its ``cloudConfig``. They repeat no token or
    /// password.
    public static func check(_ document: JSONValue) -> (problems: [FieldError], warnings: [String]) {
        var problems: [FieldError] = []
        let host = HostUserData(document, &problems)
        let rest = UserData.check(host.cloudConfig, at: "")
        return (problems + rest.problems, host.warnings + rest.warnings + host.accessWarnings)
    }

    private init(_ document: JSONValue, _ problems: inout [FieldError]) {
        let palette = PaletteKeys(document)
        let corbel = Self.merged(document["corbel"] ?? [:], over: palette.corbel)
        var found = palette.problems + Self.problems(in: corbel).map(palette.renamed)
        let site = SiteProperties(json: corbel["site"] ?? [:])
        let siteCAs = site.caCertificates.isEmpty ? nil : site.certificates.joined()
        self.site = site
        localUIPort = corbel["localUI", "port"]?.intValue
        registration = Registration(
            hubURL: corbel["hub", "url"]?.stringValue, ca: corbel["hub", "ca"]?.stringValue ?? siteCAs,
            token: corbel["hub", "token"]?.stringValue, project: corbel["project"]?.stringValue,
            name: corbel["name"]?.stringValue, prefix: corbel["prefix"]?.stringValue,
            labels: corbel["labels"]?.stringMap ?? [:], idPaths: corbel["idPaths"]?.stringList ?? [],
            isLocal: corbel["managementMode"] == "local", join: corbel["join"])
        install = InstallOptions(document["install"] ?? [:], &found)
        problems += found.map(Self.withoutSecret)
        var rest = document
        for key in ["corbel", "stylus", "install"] { rest[key] = nil }
        if !palette.users.isEmpty { rest["users"] = .array((rest["users"]?.arrayValue ?? []) + palette.users) }
        cloudConfig = rest
        let unused = registration.isLocal ? ["hub", "project"].filter { corbel[$0] != nil } : []
        let local = unused.map { "corbel.\($0): has no effect: with local management, a code links the host" }
        warnings = palette.warnings + install.warnings + local + site.network.warnings(at: "corbel.site.network")
    }

    /// Returns the document of a site laid over that of the installer. Objects are merged key by key. The steps of a
    /// stage are appended to the installer's; any other value replaces the installer's. So do a network and a choice of
    /// disks, in either of their forms.
    public static func merging(_ site: JSONValue, over installer: JSONValue) -> JSONValue {
        let installer = withoutAlternatives(to: site, installer)
        var result = installer
        // Corbel's keys take precedence within a document, but the installer's must not hide the site's Palette keys.
        if let own = installer["corbel"] { result["corbel"] = merged(PaletteKeys(site).corbel, over: own) }
        result = merged(site, over: result)
        for (stage, steps) in site["stages"]?.objectValue ?? [:] {
            guard let first = installer["stages", stage]?.arrayValue, let second = steps.arrayValue else { continue }
            result["stages", stage] = .array(first + second)
        }
        return result
    }

    /// Returns the installer's document without its network, or its choice of disks, if the site has one of its own.
    private static func withoutAlternatives(to site: JSONValue, _ installer: JSONValue) -> JSONValue {
        var (result, upper) = (installer, site)
        upper["corbel"] = merged(site["corbel"] ?? [:], over: PaletteKeys(site).corbel)
        let groups = [
            SiteProperties.linkKeys.map { ["corbel", "site", $0] } + [["stylus", "site", "network", "interfaces"]],
            [["install", "device"], ["install", "diskSelector"]],
        ]
        for paths in groups where paths.contains(where: { upper[path: $0]?.isNull == false }) {
            for path in paths where result[path: path] != nil { result[path: path] = nil }
        }
        return result
    }

    /// Returns a document without its registration token.
    public static func removingToken(from document: JSONValue) -> JSONValue {
        var result = document
        result["corbel", "hub", "token"] = nil
        result["stylus", "site", "edgeHostToken"] = nil
        return result
    }

    private static func merged(_ upper: JSONValue, over lower: JSONValue) -> JSONValue {
        // A key without a value, as YAML allows, counts as absent.
        if upper.isNull { return lower }
        guard let fields = upper.objectValue, let base = lower.objectValue else { return upper }
        return .object(base.merging(fields) { _, old, new in old.map { merged(new, over: $0) } ?? new })
    }

    // MARK: Validation

    private static let schema = Schema.object(
        "",
        [
            "hub": .object(
                "",
                [
                    "url": Schema(.string).matching(
                        #"^https://[-.:0-9A-Za-z\[\]]+$"#, "a URL such as https://hub.example.com:7443"),
                    "ca": Schema(.string), "token": Schema(.string).length(1...4096),
                ]),
            "project": .name(""), "name": .name(""), "prefix": Schema.name("").length(1...20), "labels": .strings(""),
            "idPaths": Schema.array("", of: Schema(.string).matching("^/.+$", "an absolute path")).items(0...8),
            "site": SiteProperties.fieldSchema, "localUI": .object("", ["port": .integer("", 0...65535)]),
            "managementMode": .string("", oneOf: ["central", "local"]), "provisioned": .boolean(""),
            "join": .object(
                "", required: ["endpoints", "caBundle", "hostCA", "revisionKey"],
                [
                    "endpoints": .array("", of: Schema(.string)), "caBundle": Schema(.string),
                    "hostCA": Schema(.string), "revisionKey": Schema(.string),
                ]),
        ])

    /// A missing administrator is no error, since the system or a second document may have one.
    private var accessWarnings: [String] {
        guard registration.isLocal, let plans = try? UserData(cloudConfig).plans else { return [] }
        var administrators: Set<String> = ["root"]
        var withPassword: Set<String> = []
        let steps: [StageStep] = plans.flatMap { Array($0.stages.values.joined()) }
        for action in steps.flatMap(\.actions) {
            for grant in action.grants {
                if grant.kind == .group, Self.administratorGroups.contains(Substring(grant.detail)) {
                    administrators.insert(grant.user)
                } else if grant.kind == .password, action.input != StageText(lines: ["\(grant.user):*"]) {
                    withPassword.insert(grant.user)
                }
            }
        }
        guard administrators.isDisjoint(with: withPassword) else { return [] }
        return [
            "users: local management needs a user with a password in the group corbel-admin; unless the OS image or "
                + "other user data has one, nobody can link the host"
        ]
    }

    /// The hub's ports are taken on every host, since any cluster can move to local management.
    private static func portProblems(in corbel: JSONValue) -> [FieldError] {
        guard let value = corbel["localUI", "port"], let port = value.intValue else { return [] }
        let field = "corbel.localUI.port"
        switch port {
        case 0 where corbel["managementMode"] == "local":
            return [.invalid(field, value, "must be a port such as 5080, since local management needs the local UI")]
        case 6443...6444, 7443...7450:
            return [.invalid(field, value, "must not be 6443, 6444, or 7443 to 7450, which Kubernetes and Corbel use")]
        default: return []
        }
    }

    /// Omits a value that may be, or contain, a token or a password: one of the wrong type, or a URL with a user.
    private static func withoutSecret(_ problem: FieldError) -> FieldError {
        guard problem.reason == .typeInvalid || problem.value?.encodedText.contains("@") == true else { return problem }
        return FieldError(problem.reason, problem.field, problem.detail)
    }

    private static func problems(in corbel: JSONValue) -> [FieldError] {
        var problems = schema.validate(corbel, old: nil, at: "corbel") + portProblems(in: corbel)
        problems += schema.prune(corbel, at: "corbel").unknownFields.map { field in
            let hint = field.similar.first.map { "; did you mean \($0)?" } ?? ""
            return FieldError(.notSupported, field.path, "unknown key\(hint)")
        }
        if let ca = corbel["hub", "ca"]?.stringValue, SiteProperties.certificates(in: ca) == nil {
            problems.append(FieldError(.invalid, "corbel.hub.ca", "must be the content of the hub's pki/ca.pem"))
        }
        let labels = corbel["labels"]?.objectValue ?? [:]
        for (key, value) in labels {
            guard let problem = NameSyntax.hostLabelProblem(key, value.stringValue ?? "") else { continue }
            problems.append(.invalid("corbel.labels.\(key)", value, problem))
        }
        if labels.count > NameSyntax.hostLabelLimit {
            problems.append(FieldError(.tooMany, "corbel.labels", "must have at most \(NameSyntax.hostLabelLimit)"))
        }
        let site = SiteProperties(json: corbel["site"] ?? [:])
        return problems + site.problems(at: "corbel.site", allowsCredentials: true)
    }
}
