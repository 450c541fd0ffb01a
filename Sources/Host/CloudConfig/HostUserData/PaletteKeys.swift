import CorbelAPI

/// The keys below `stylus` in user data for Palette Edge, translated to Corbel's. Each has an effect, a warning or an
/// error.
///
/// Source: "Edge Installer Configuration Reference" of Palette's documentation.
struct PaletteKeys {
    /// The translation: the value of the key `corbel`.
    private(set) var corbel: JSONValue = [:]
    /// Users, as elements of cloud-init's `users`.
    private(set) var users: [JSONValue] = []
    private(set) var warnings: [String] = []
    private(set) var problems: [FieldError] = []
    /// The path of each translated key, by the path of Corbel's key.
    private var origins: [String: String] = [:]
    /// Corbel's own keys in the same document, which take precedence.
    private let own: JSONValue
    private let managementMode: JSONValue?

    init(_ document: JSONValue) {
        own = document["corbel"] ?? [:]
        managementMode = document["stylus", "managementMode"]
        if let stylus = document["stylus"] { readFields(of: stylus, at: "stylus") }
    }

    /// Returns an error in the translation under the name that its key has in the document.
    func renamed(_ problem: FieldError) -> FieldError {
        let matches = origins.filter { problem.field.hasPrefix($0.key) }
        guard let origin = matches.max(by: { $0.key.count < $1.key.count }) else { return problem }
        var renamed = problem
        renamed.field = origin.value
        return renamed
    }

    /// Why keys have no effect, by their path below `stylus`.
    private static let withoutEffect: [(keys: [String], reason: String)] = [
        (["debug", "trace"], "set logLevel in the agent's configuration"),
        (
            ["disablePasswordUpdate", "disableTui", "includeTui", "featureGate", "enableMultiNode", "localUI.login"],
            "the port is the only option of the local UI"
        ),
        (["skipStylusUpgrade"], "it configures Palette's agent"),
        (["path"], "in agent mode, pass --path to `corbel agent install`"),
        (["vip"], "spec.network.controlPlaneEndpoint of the EdgeCluster decides whether there is a virtual IP"),
        (
            ["registryCredentials", "externalRegistries", "imageRedirectWebhook"],
            "hosts get images through the hub; configure other registries in /etc/containerd/certs.d"
        ),
        (["site.projectUid"], "the token, or projectName, determines the project"),
        (["site.hostName"], "the host name is the name of the EdgeHost"),
        (["site.tagsFromFile", "site.tagsFromScript"], "use tags, or label the EdgeHost"),
        (["site.registrationURL"], "the QR code on the screen leads to the console of the hub"),
        (
            ["site.autoRegister", "site.disableAutoRegister"],
            "the RegistrationToken decides whether a host is approved"
        ),
        (["site.clusterId", "site.clusterName"], "name the host in a pool of its EdgeCluster"),
        (["site.twoNode"], "two servers need a witness; see docs/how-to/survive-the-loss-of-a-server.md"),
        (["site.remoteShell"], "the role host-shell allows shells, and the local UI can forbid them on a host"),
    ]

    private mutating func readFields(of object: JSONValue, at path: String) {
        for (key, value) in fields(of: object, at: path) { read(value, at: "\(path).\(key)") }
    }

    private mutating func read(_ value: JSONValue, at path: String) {
        switch path.dropFirst("stylus.".count) {
        case "site", "site.network", "localUI": readFields(of: value, at: path)
        case "localUI.port": set(["localUI", "port"], value, from: path)
        case "site.paletteEndpoint":
            set(["hub", "url"], value.mappingText { $0.contains("://") ? $0 : "https://\($0)" }, from: path)
        case "site.edgeHostToken": set(["hub", "token"], value, from: path)
        case "site.projectName": set(["project"], value.mappingText { $0.lowercased() }, from: path)
        case "site.name" where value == "$random":
            warnings.append("\(path): has no effect: a host without a name makes one from its serial number or MAC")
        case "site.name": set(["name"], value.mappingText { $0.lowercased() }, from: path)
        case "site.prefix": set(["prefix"], value.mappingText { $0.lowercased() }, from: path)
        case "site.tags":
            for (key, tag) in fields(of: value, at: path) {
                set(["labels", key], .string(tag.stringValue ?? tag.encodedText), from: "\(path).\(key)")
            }
        case "site.deviceUIDPaths": readIDPaths(value, at: path)
        case "site.caCerts": readCertificates(value, at: path)
        case "site.ntpServers": set(["site", "ntpServers"], value.asList, from: path)
        case "site.network.httpProxy": set(["site", "proxy", "httpProxy"], value, from: path)
        case "site.network.httpsProxy": set(["site", "proxy", "httpsProxy"], value, from: path)
        case "site.network.noProxy": set(["site", "proxy", "noProxy"], value.asList, from: path)
        case "site.network.nameserver": set(["site", "nameservers"], value.asList, from: path)
        case "site.network.interfaces": readInterfaces(value, at: path)
        case "users", "site.users": readUsers(value, at: path)
        case "site.insecureSkipVerify":
            require(value == false, at: path, "must be false: give the hub's CA in corbel.hub.ca")
        case "managementMode": set(["managementMode"], value, from: path)
        case "installationMode": readInstallationMode(value, at: path)
        case "install", "stages", "site.install", "site.stages":
            require(false, at: path, "belongs at the top of the document, beside stylus")
        case let key:
            guard let entry = Self.withoutEffect.first(where: { $0.keys.contains(String(key)) }) else {
                return problems.append(FieldError(.notSupported, path, "unknown key"))
            }
            warnings.append("\(path): has no effect: \(entry.reason)")
        }
    }

    /// Reads the former name of `managementMode`, which takes precedence.
    private mutating func readInstallationMode(_ value: JSONValue, at path: String) {
        require(value == "connected" || value == "airgap", at: path, "must be connected or airgap")
        let mode: JSONValue = value == "airgap" ? "local" : "central"
        if let managementMode, managementMode != mode {
            return warnings.append("\(path): has no effect: stylus.managementMode replaces it")
        }
        set(["managementMode"], mode, from: path)
    }

    private mutating func readIDPaths(_ value: JSONValue, at path: String) {
        guard let entries = value.arrayValue else { return require(false, at: path, "must be a list") }
        set(["idPaths"], .array(entries.map { $0["name"] ?? $0 }), from: path)
        if entries.contains(where: { $0["regex"] != nil }) {
            warnings.append("\(path): regex has no effect: an ID is used if it is valid in a host name")
        }
    }

    /// Reads certificates in PEM format, as they are or in base64.
    private mutating func readCertificates(_ value: JSONValue, at path: String) {
        guard let entries = value.arrayValue else { return require(false, at: path, "must be a list") }
        var certificates: [String] = []
        for (index, entry) in entries.enumerated() {
            let text = entry.stringValue ?? ""
            let pem = Base64.decode(text).map { String(repairing: $0) } ?? text
            if SiteProperties.certificates(in: pem) != nil {
                certificates.append(pem)
            } else {
                warnings.append("\(path)[\(index)]: has no effect: it is not a certificate in PEM format")
            }
        }
        set(["site", "caCertificates"], JSONValue(certificates), from: path)
    }

    private mutating func readInterfaces(_ value: JSONValue, at path: String) {
        let entries = fields(of: value, at: path)
        let interfaces = entries.map { interface($0.key, $0.value, at: "\(path).\($0.key)") }
        guard set(["site", "interfaces"], .array(interfaces), from: path) else { return }
        let keys = ["": "", ".addresses": ".ipAddress", ".gateway": ".gateway", ".nameservers": ".nameserver"]
        for (index, entry) in entries.enumerated() {
            for (new, old) in keys { origins["corbel.site.interfaces[\(index)]\(new)"] = "\(path).\(entry.key)\(old)" }
        }
    }

    private mutating func interface(_ name: String, _ entry: JSONValue, at path: String) -> JSONValue {
        let isStatic = entry["type"] == "static"
        var interface: JSONValue = ["name": .string(name)]
        for (key, value) in fields(of: entry, at: path) {
            switch key {
            case "type": require(isStatic || value == "dhcp", at: "\(path).type", "must be dhcp or static")
            case "nameserver": interface["nameservers"] = value.asList
            case "ipAddress", "mask", "gateway":
                if !isStatic { warnings.append("\(path).\(key): has no effect unless type is static") }
            default:
                require(false, at: "\(path).\(key)", "unknown key; use type, ipAddress, mask, gateway or nameserver")
            }
        }
        guard isStatic else { return interface }
        let address = entry["ipAddress"]?.stringValue ?? ""
        let suffix = entry["mask"].flatMap { $0.isNull || $0 == "" ? nil : "/\(Self.prefixLength(ofMask: $0))" } ?? ""
        if address.contains("/"), !address.hasSuffix(suffix) {
            warnings.append("\(path).mask: has no effect: ipAddress has a prefix length")
        }
        interface["addresses"] = [.string(address.contains("/") ? address : address + suffix)]
        if let gateway = entry["gateway"], !gateway.isNull { interface["gateway"] = gateway }
        return interface
    }

    /// Returns `24` for `255.255.255.0`, and any other value as text, which validation judges.
    private static func prefixLength(ofMask mask: JSONValue) -> String {
        let text = mask.stringValue ?? mask.encodedText
        guard let bytes = IPAddress(text)?.bytes, bytes.count == 4 else { return text }
        let bits = bytes.reduce(UInt32(0)) { $0 << 8 | UInt32($1) }
        return bits.nonzeroBitCount == (~bits).leadingZeroBitCount ? String(bits.nonzeroBitCount) : text
    }

    /// Reads a list of users, or users by their names.
    private mutating func readUsers(_ value: JSONValue, at path: String) {
        if let list = value.arrayValue {
            users += list
            return
        }
        for (name, settings) in fields(of: value, at: path) {
            var user = settings
            user["name"] = .string(name)
            users.append(user)
        }
    }

    /// Returns the fields of an object that have a value.
    private mutating func fields(of object: JSONValue, at path: String) -> [JSONObject.Element] {
        require(object.isNull || object.objectValue != nil, at: path, "must be an object")
        return (object.objectValue ?? [:]).filter { !$0.value.isNull && $0.value != "" }
    }

    /// Sets one of Corbel's keys, and returns whether the value counts.
    @discardableResult
    private mutating func set(_ target: [String], _ value: JSONValue, from path: String) -> Bool {
        let field = (["corbel"] + target).joined(separator: ".")
        if let other = own[path: target], other != value {
            warnings.append("\(path): has no effect: \(field) replaces it")
            return false
        }
        corbel[path: target] = value
        origins[field] = path
        return true
    }

    private mutating func require(_ condition: Bool, at path: String, _ detail: String) {
        if !condition { problems.append(FieldError(.invalid, path, detail)) }
    }
}

extension JSONValue {
    fileprivate func mappingText(_ transform: (String) -> String) -> JSONValue {
        stringValue.map { .string(transform($0)) } ?? self
    }

    /// The value as a list, if it is text whose elements are separated by commas or spaces.
    fileprivate var asList: JSONValue {
        guard let text = stringValue else { return self }
        return JSONValue(text.split { $0 == "," || $0.isWhitespace }.map { String($0) })
    }
}
