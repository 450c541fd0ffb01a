import CorbelAPI
import Effects
import HTML
import WebUI

/// A form for some of the site properties.
protocol PropertyForm: Sendable {
    var title: String { get }
    func fields(of site: SiteProperties, _ context: LocalContext) -> HTML
    /// Returns the form's properties as they were typed. The caller validates them.
    func properties(replacing site: SiteProperties, _ context: LocalContext) throws -> SiteProperties
}

struct ServerForm: PropertyForm {
    let title = "Edit DNS and time servers"

    func fields(of site: SiteProperties, _ context: LocalContext) -> HTML {
        .card {
            context.form.list("nameservers", "DNS servers", site.nameservers, example: "192.0.2.53")
            context.form.list("searchDomains", "Search domains", site.searchDomains, example: "example.com")
            context.form.list("ntpServers", "Time servers", site.ntpServers, example: "time.example.com")
        }
    }

    func properties(replacing site: SiteProperties, _ context: LocalContext) -> SiteProperties {
        var result = SiteProperties()
        for key in ["nameservers", "searchDomains", "ntpServers"] {
            result.json[key] = JSONValue(context.form.words(key))
        }
        return result
    }
}

struct ProxyForm: PropertyForm {
    let title = "Edit the proxy and CAs"

    static func withoutCredentials(_ text: String?) -> String {
        var url = text.flatMap(ServerURL.init(root:))
        url?.credentials = nil
        return url?.proxySetting ?? ""
    }

    private static func user(of proxy: SiteProxy) -> String {
        let credentials = (proxy.httpProxy ?? proxy.httpsProxy).flatMap(ServerURL.init(root:))?.credentials ?? ""
        return PercentEncoding.decode(credentials.prefix { $0 != ":" }, plusIsSpace: false) ?? ""
    }

    func fields(of site: SiteProperties, _ context: LocalContext) -> HTML {
        let (form, proxy) = (context.form, site.proxy ?? SiteProxy())
        let fields = [
            form.text(
                "http", "Proxy", value: Self.withoutCredentials(proxy.httpProxy),
                placeholder: "http://proxy.example.com:3128", path: "site.proxy.httpProxy"),
            form.text(
                "https", "Proxy for HTTPS", value: Self.withoutCredentials(proxy.httpsProxy),
                hint: "Only if it is another one.", path: "site.proxy.httpsProxy"),
            form.text("user", "User", value: Self.user(of: proxy)),
            form.text(
                "password", "Password", kind: .password, hint: "Leave it empty to keep it.",
                autocomplete: "new-password"),
            form.list("proxy.noProxy", "Reached directly", proxy.noProxy, example: ".example.com"),
            form.textArea(
                "cas", "Further CAs", value: site.certificates.joined(), hint: "In PEM format.",
                path: "site.caCertificates"),
        ]
        return .card { HTML(fields) }
    }

    func properties(replacing site: SiteProperties, _ context: LocalContext) throws -> SiteProperties {
        var result = SiteProperties()
        result.proxy = try proxy(replacing: site.proxy ?? SiteProxy(), context.form)
        let text = context.form["cas"]
        let certificates: [String] = text.isEmpty ? [] : SiteProperties.certificates(in: text) ?? [text]
        if certificates != site.certificates { result.caCertificates = certificates }
        return result
    }

    /// A stored password goes to no other proxy than the one that it was given for.
    private func proxy(replacing old: SiteProxy, _ form: FormState) throws -> SiteProxy {
        var proxy = old
        proxy.json["noProxy"] = form.listValue("proxy.noProxy")
        let shown = [
            Self.withoutCredentials(old.httpProxy), Self.withoutCredentials(old.httpsProxy), Self.user(of: old),
        ]
        let (user, password) = (form["user"], form.verbatim("password"))
        if password.isEmpty, shown == [form["http"], form["https"], user] { return proxy }
        proxy.httpProxy = form.nonEmpty("http")
        proxy.httpsProxy = form.nonEmpty("https")
        if user.isEmpty, password.isEmpty { return proxy }
        guard proxy.isSet, !user.isEmpty, !password.isEmpty else {
            throw FormError("Enter a proxy, a user and a password, or neither user nor password.", field: "password")
        }
        return proxy.with(credentials: PercentEncoding.encode(user) + ":" + PercentEncoding.encode(password))
    }
}

struct InterfaceForm: PropertyForm {
    let title = "Edit an interface"

    func fields(of site: SiteProperties, _ context: LocalContext) -> HTML {
        let (form, name) = (context.form, context.query["name"] ?? "")
        let known = site.interfaces.first { $0.name == name }
        let interface = known ?? SiteInterface()
        let addressing = [
            form.text("name", "Name", value: name, isRequired: true),
            form.checkbox("dhcp", "Use DHCP", isOn: interface.usesDHCP),
            form.list("addresses", "Static addresses", interface.addresses, example: "192.0.2.11/24"),
            form.text("gateway", "Gateway", value: interface.gateway ?? ""),
            form.list("nameservers", "DNS servers", interface.nameservers, example: "192.0.2.53"),
            form.number("mtu", "MTU", interface.mtu),
        ]
        let modes = SiteInterface.BondMode.allCases.map { Choice($0.rawValue) }
        let links = [
            form.number("vlan", "VLAN ID", interface.vlan?.id),
            form.text("link", "Port or bond of the VLAN", value: interface.vlan?.link ?? ""),
            form.list("ports", "Ports of the bond", interface.bond?.ports ?? [], example: "eno1, eno2"),
            form.select("mode", "Mode of the bond", modes, value: interface.bond?.mode.rawValue ?? ""),
        ]
        return .card {
            if site.has(\.network) {
                HTML.notice(
                    "This host's bonds, VLANs, bridges and routes are set in `network`. A change here replaces all of "
                        + "them with this one interface, until you revert the change.", .attention)
            }
            HTML(addressing)
            HTML.disclosure("VLAN or bond", isOpen: name.isEmpty) { HTML(links) }
            if known != nil { HTML.row { form.button("Remove these settings", value: "remove", style: .danger) } }
        }
    }

    func properties(replacing site: SiteProperties, _ context: LocalContext) throws -> SiteProperties {
        var interfaces = site.interfaces
        let index = interfaces.firstIndex { $0.name == context.query["name"] }
        if let index { interfaces.remove(at: index) }
        if context.form.pressed != "remove" {
            let interface = try self.interface(in: context.form)
            interfaces.insert(interface, at: index ?? interfaces.count)
            // A port loses its own settings in the same trial, or the host would be without its address in between.
            let ports = (interface.bond?.ports ?? []).filter { $0 != interface.name }
            interfaces.removeAll { ports.contains($0.name) }
        }
        var result = SiteProperties()
        result.interfaces = interfaces
        return result
    }

    private func interface(in form: FormState) throws -> SiteInterface {
        var interface = SiteInterface()
        interface.name = try form.required("name")
        interface.dhcp = form.isChecked("dhcp")
        for key in ["addresses", "nameservers"] { interface.json[key] = form.listValue(key) }
        interface.gateway = form.nonEmpty("gateway")
        interface.mtu = try form.integer("mtu")
        if let id = try form.integer("vlan") { interface.json["vlan", "id"] = JSONValue(id) }
        if let link = form.nonEmpty("link") { interface.json["vlan", "link"] = .string(link) }
        if let ports = form.listValue("ports") {
            interface.json["bond"] = ["ports": ports, "mode": .string(form["mode"])]
        }
        return interface
    }
}

extension FormState {
    fileprivate func list(_ name: String, _ label: String, _ values: [String], example: String) -> HTML {
        text(name, label, value: values.joined(separator: ", "), hint: "Such as `\(example)`.", path: "site.\(name)")
    }

    fileprivate func number(_ name: String, _ label: String, _ value: Int?) -> HTML {
        text(name, label, value: value.map { "\($0)" } ?? "", kind: .number)
    }

    fileprivate func listValue(_ name: String) -> JSONValue? { words(name).isEmpty ? nil : JSONValue(words(name)) }
}
