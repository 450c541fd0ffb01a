// These checks also keep line breaks out of the files of systemd-networkd.
extension SiteNetwork {
    private static let deviceLimit = 64

    /// Returns the errors that the schema does not find.
    func problems(at path: String) -> [FieldError] {
        let links = self.links
        guard links.count <= Self.deviceLimit else {
            return [FieldError(.tooMany, path, "must have at most \(Self.deviceLimit) devices")]
        }
        guard json["wifis"]?.objectValue?.isEmpty ?? true else {
            return [.forbidden("\(path).wifis", UnsupportedNetplan.reason("wireless networks"))]
        }
        return links.flatMap { link -> [FieldError] in
            let field = "\(path).\(link.kind.rawValue).\(link.id)"
            let own = link.device.problems(at: field) + link.parameterProblems(at: "\(field).parameters")
            let syntax: ValueSyntax = link.device.match == nil ? .interface : .portID
            return syntax.problems(in: link.id, at: field) + own + link.problems(among: links, at: field)
        }
    }

    /// Returns a line for each setting that has no effect. Provisioning tools write such settings, and netplan accepts
    /// them.
    public func warnings(at path: String) -> [String] {
        links.flatMap { link -> [String] in
            let device = link.device
            var found = link.kind.parameters.filter { $0.value(in: device) != nil && !$0.hasEffect(on: device) }.map {
                "parameters.\($0.key): has an effect only in the mode "
                    + $0.modes.map(\.rawValue).joined(separator: " or ")
            }
            for key in ["dhcp4", "dhcp6"] where device.json["\(key)-overrides"] != nil && device.json[key] != true {
                found.append("\(key)-overrides: has no effect without \(key)")
            }
            for key in ["critical", "ignore-carrier"] where device.json[key] == false {
                found.append("\(key): false has no effect, since a host always keeps its addresses")
            }
            return found.map { "\(path).\(link.kind.rawValue).\(link.id).\($0)" }
        }
    }
}

extension NetworkLink {
    /// Returns the errors in how the device refers to others.
    fileprivate func problems(among links: [NetworkLink], at path: String) -> [FieldError] {
        var problems: [FieldError] = []
        let others = links.filter { $0.id != id || $0.kind != kind }
        let names = [id, device.newName].compactMap(\.self)
        if let other = others.first(where: { names.contains($0.id) || names.contains($0.device.newName ?? "") }) {
            problems.append(.forbidden(path, "\(other.kind.rawValue).\(other.id) has the same name"))
        }
        if names.contains("lo") {
            problems.append(.forbidden(path, UnsupportedNetplan.reason("settings of the loopback device")))
        }
        for (index, address) in device.ipAddresses.enumerated() {
            guard let other = others.first(where: { $0.device.ipAddresses.contains(address) }) else { continue }
            problems.append(
                .invalid("\(path).addresses[\(index)]", "\(address)", "must not also be one of \(other.id)"))
        }
        let mac = device.match?.macAddress?.lowercased()
        if let match = device.match,
            let other = others.first(where: {
                $0.device.match == match || mac != nil && $0.device.match?.macAddress?.lowercased() == mac
            })
        {
            problems.append(.invalid("\(path).match", match.json, "must differ from that of \(other.id)"))
        }
        if let owner = others.first(where: { $0.device.ports.contains(id) }),
            device.usesDHCP || device.isRouted || !device.addresses.isEmpty || !device.routes.isEmpty
        {
            problems.append(.forbidden(path, "it is a port of \(owner.id): move addresses, routes and DHCP there"))
        }
        if kind == .bond, device.ports.isEmpty {
            problems.append(.required("\(path).interfaces", "a bond needs a port"))
        }
        for (index, port) in device.ports.enumerated() {
            let repeats = device.ports.prefix(index).contains(port)
            guard let detail = repeats ? "must be listed once" : problem(ofPort: port, among: links) else { continue }
            problems.append(.invalid("\(path).interfaces[\(index)]", .string(port), detail))
        }
        return problems + (kind == .vlan ? vlanProblems(among: others, at: path) : [])
    }

    private func problem(ofPort id: String, among links: [NetworkLink]) -> String? {
        let kinds: [Kind] = kind == .bond ? [.ethernet] : [.ethernet, .bond, .vlan]
        guard let port = links.first(where: { $0.id == id && kinds.contains($0.kind) }) else {
            return "must be the ID of one of the \(kinds.map(\.rawValue).joined(separator: ", "))"
        }
        if let other = links.first(where: { $0 != self && $0.device.ports.contains(id) }) {
            return "must not also be a port of \(other.id)"
        }
        if port.kind == .vlan, port.device.link == self.id { return "must not be a VLAN on \(self.id) itself" }
        // A bond gives its ports its own MTU.
        guard kind == .bridge, let mtu = device.mtu, mtu > port.mtu(among: links) else { return nil }
        return "must have an MTU of at least \(mtu), like the bridge"
    }

    private func vlanProblems(among others: [NetworkLink], at path: String) -> [FieldError] {
        guard let number = device.vlanID else { return [.required("\(path).id", "a VLAN needs its ID")] }
        guard let name = device.link else { return [.required("\(path).link", "a VLAN needs a device to carry it")] }
        let isBonded = others.contains { $0.kind == .bond && $0.device.ports.contains(name) }
        guard let carrier = others.first(where: { $0.id == name }), carrier.kind != .vlan, !isBonded else {
            let detail = "must be the ID of a bond, of a bridge, or of one of the ethernets that is in no bond"
            return [.invalid("\(path).link", .string(name), detail)]
        }
        if others.contains(where: { $0.device.vlanID == number && $0.device.link == name }) {
            return [.invalid("\(path).id", JSONValue(number), "must be unique on \(name)")]
        }
        let limit = carrier.mtu(among: others)
        guard let mtu = device.mtu, mtu > limit else { return [] }
        return [.invalid("\(path).mtu", JSONValue(mtu), "must be at most \(limit), the MTU of \(name)")]
    }

    /// Returns the device's own MTU, or else the one that it takes from those below it.
    private func mtu(among links: [NetworkLink]) -> Int {
        if let mtu = device.mtu { return mtu }
        let rest = links.filter { $0.id != id }
        let below = rest.filter { $0.id == device.link || (kind == .bridge && device.ports.contains($0.id)) }
        // Invalid devices may form a loop, which ends when all of them have been visited.
        return below.map { $0.mtu(among: kind == .bridge ? rest.filter { $0.kind != .bridge } : rest) }.min() ?? 1500
    }

    fileprivate func parameterProblems(at path: String) -> [FieldError] {
        kind.parameters.compactMap { parameter -> FieldError? in
            guard let value = parameter.value(in: device) else { return nil }
            let field = "\(path).\(parameter.key)"
            if let alias = parameter.alias, let other = device.parameters?[alias], other != value {
                return .invalid("\(path).\(alias)", other, "must equal \(parameter.key), which is the same setting")
            }
            if parameter.key == "primary", !device.ports.contains(value.stringValue ?? "") {
                return .invalid(field, value, "must be one of `interfaces`")
            }
            if parameter.key == "min-links", value.intValue ?? 0 > device.ports.count {
                return .invalid(field, value, "must be at most \(device.ports.count), the number of `interfaces`")
            }
            guard !parameter.unit.isEmpty else { return nil }
            if let problem = ValueSyntax.time.problems(in: value.stringValue, at: field).first { return problem }
            let interval = device.parameters?["mii-monitor-interval"].flatMap { parameter.time(of: $0) }
            if kind == .bond, parameter.key.hasSuffix("-delay"), interval == .zero, parameter.time(of: value) != .zero {
                return .forbidden(field, "has no effect while mii-monitor-interval is 0")
            }
            guard let seconds = parameter.seconds, device.parameters?["stp"] != false,
                let time = parameter.time(of: value),
                time < .seconds(seconds.lowerBound) || time > .seconds(seconds.upperBound)
            else { return nil }
            return .invalid(field, value, "must be from \(seconds.lowerBound) to \(seconds.upperBound) s with STP")
        }
    }
}

extension NetworkDevice {
    fileprivate func problems(at path: String) -> [FieldError] {
        var problems = ValueSyntax.prefixedAddress.problems(in: self.addresses, at: "\(path).addresses")
        problems += ValueSyntax.address.problems(in: self.nameservers.addresses, at: "\(path).nameservers.addresses")
        problems += ValueSyntax.searchDomain.problems(in: self.nameservers.search, at: "\(path).nameservers.search")
        problems += ValueSyntax.macAddress.problems(in: self.macAddress, at: "\(path).macaddress")
        problems += ValueSyntax.interface.problems(in: self.newName, at: "\(path).set-name")
        problems += matchProblems(at: path)
        if let mac = self.macAddress, let first = UInt8(mac.prefix(2), radix: 16), first & 1 == 1 {
            problems.append(.invalid("\(path).macaddress", .string(mac), "must be unicast: its first byte is even"))
        }
        if let mtu = self.mtu, mtu < 1280, self.dhcp6 || ipAddresses.contains(where: { $0.bytes.count == 16 }) {
            problems.append(.invalid("\(path).mtu", JSONValue(mtu), "must be at least 1280 for IPv6"))
        }
        problems += overrideProblems(at: path)
        for (key, text, length) in [("gateway4", self.gateway4, 4), ("gateway6", self.gateway6, 16)] {
            guard let text, IPAddress(text)?.bytes.count != length || !(usesDHCP || reaches(text)) else { continue }
            problems.append(.invalid("\(path).\(key)", .string(text), Self.gatewayRule))
        }
        for (index, route) in self.routes.enumerated() {
            problems += routeProblems(route, at: "\(path).routes[\(index)]")
        }
        return problems
    }

    private func overrideProblems(at path: String) -> [FieldError] {
        var problems: [FieldError] = []
        let choices: [JSONValue] = [true, false, "route"]
        for (key, overrides) in [("dhcp4-overrides", self.dhcp4Overrides), ("dhcp6-overrides", self.dhcp6Overrides)] {
            problems += ValueSyntax.domain.problems(in: overrides.hostname, at: "\(path).\(key).hostname")
            guard let value = overrides.usesDomains, !choices.contains(value) else { continue }
            problems.append(.invalid("\(path).\(key).use-domains", value, "must be true, false or route"))
        }
        if self.dhcp4, self.dhcp6, has(\.dhcp6Overrides), self.dhcp4Overrides != self.dhcp6Overrides {
            problems.append(.invalid("\(path).dhcp6-overrides", self.dhcp6Overrides.json, "must equal dhcp4-overrides"))
        }
        return problems
    }

    static let gatewayRule = "must be another IP address in the range of one of `addresses`"

    /// Whether a gateway is in the range of one of the static addresses, or of a route without a gateway.
    func reaches(_ text: String) -> Bool {
        guard let gateway = IPAddress(text), !ipAddresses.contains(gateway) else { return false }
        let onLink = self.addresses + ["fe80::/10"] + self.routes.filter { $0.gateway == nil }.map { $0.to }
        return onLink.contains { IPAddressRange($0)?.contains(gateway) ?? (IPAddress($0) == gateway) }
    }

    private func matchProblems(at path: String) -> [FieldError] {
        let match = self.match ?? Match()
        var problems = ValueSyntax.macAddress.problems(in: match.macAddress, at: "\(path).match.macaddress")
        for (key, text) in [("path", match.path), ("name", match.name), ("driver", match.driver)] {
            problems += ValueSyntax.pattern.problems(in: text, at: "\(path).match.\(key)")
        }
        if self.match != nil, [match.macAddress, match.path, match.name, match.driver].allSatisfy({ $0 == nil }) {
            problems.append(.required("\(path).match", "set macaddress, path, name or driver"))
        }
        if self.newName != nil, match.macAddress == nil && match.path == nil || match.name != nil {
            let reason = UnsupportedNetplan.reason("renaming by name or driver")
            problems.append(.forbidden("\(path).set-name", "\(reason); use match.macaddress or match.path instead"))
        }
        return problems
    }

    private func routeProblems(_ route: Route, at path: String) -> [FieldError] {
        var problems = ValueSyntax.address.problems(in: route.via, at: "\(path).via")
        problems += ValueSyntax.address.problems(in: route.from, at: "\(path).from")
        if route.to != "default" { problems += ValueSyntax.addressOrRange.problems(in: route.to, at: "\(path).to") }
        guard problems.isEmpty else { return problems }
        let given: [String] = [route.to, route.via, route.from].compactMap(\.self).filter { $0 != "default" }
        if Set(given.map { $0.contains(":") }).count > 1 { return [.forbidden(path, "must not mix IPv4 and IPv6")] }
        guard let via = route.gateway else {
            return route.to == "default" && route.via == nil
                ? [.required("\(path).via", "a default route needs a gateway")] : []
        }
        if let scope = route.scope, scope != .global, !via.contains(":") {
            return [.invalid("\(path).scope", .string(scope.rawValue), "must be global for a route with a gateway")]
        }
        if route.isOnLink || usesDHCP || reaches(via) { return [] }
        return [.invalid("\(path).via", .string(via), "\(Self.gatewayRule), unless on-link is set")]
    }
}
