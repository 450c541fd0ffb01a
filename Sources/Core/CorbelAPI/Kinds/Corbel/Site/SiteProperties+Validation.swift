// These checks also keep line breaks and quotes out of the configuration files into which the values are written.
extension SiteProperties {
    /// Returns the errors that the schema does not find. None repeats the URL of a proxy, which may contain a password.
    ///
    /// - Parameters:
    ///   - path: The path of the properties, such as `spec.site`.
    ///   - allowsCredentials: Whether credentials are in the URL of the proxy, as on a host, instead of in a Secret.
    public func problems(at path: String, allowsCredentials: Bool) -> [FieldError] {
        var problems = self.proxy?.problems(at: "\(path).proxy", allowsCredentials: allowsCredentials) ?? []
        for (index, text) in self.caCertificates.enumerated() where Self.certificates(in: text) == nil {
            let detail = "must be certificates in PEM format, from -----BEGIN CERTIFICATE----- to the END line"
            // The value is left out: it may be a private key.
            problems.append(FieldError(.invalid, "\(path).caCertificates[\(index)]", detail))
        }
        problems += ValueSyntax.server.problems(in: self.ntpServers, at: "\(path).ntpServers")
        problems += ValueSyntax.address.problems(in: self.nameservers, at: "\(path).nameservers")
        problems += ValueSyntax.domain.problems(in: self.searchDomains, at: "\(path).searchDomains")
        for (index, interface) in self.interfaces.enumerated() {
            let field = "\(path).interfaces[\(index)]"
            problems += interface.problems(at: field) + linkProblems(of: interface, at: field)
        }
        if has(\.interfaces), has(\.network) {
            problems.append(.forbidden("\(path).interfaces", "set either this or network, which can say the same"))
        }
        return problems + self.network.problems(at: "\(path).network") + nodeAddressProblems(at: path)
    }

    private func nodeAddressProblems(at path: String) -> [FieldError] {
        let (field, given) = ("\(path).nodeAddresses", self.nodeAddresses)
        let problems = ValueSyntax.nodeAddress.problems(in: given, at: field)
        guard problems.isEmpty, Set(given.map { $0.contains(":") }).count < given.count else { return problems }
        return [.invalid(field, JSONValue(given), "must have at most one entry for IPv4 and one for IPv6")]
    }

    /// Returns each certificate of a text in PEM format (RFC 7468); `nil` if the text contains anything else, or a
    /// certificate does not have the length that its encoding states.
    public static func certificates(in text: String) -> [String]? {
        let compact = text.filter { !$0.isWhitespace }
        let (begin, end) = ("-----BEGINCERTIFICATE-----", "-----ENDCERTIFICATE-----")
        guard compact.hasPrefix(begin), compact.hasSuffix(end) else { return nil }
        var certificates: [String] = []
        for block in compact.dropFirst(begin.count).dropLast(end.count).split(separator: end + begin) {
            guard let bytes = Base64.decode(String(block)), bytes.count > 4, bytes[0] == 0x30, bytes[1] == 0x82,
                Int(bytes[2]) * 256 + Int(bytes[3]) == bytes.count - 4
            else { return nil }
            let lines = stride(from: 0, to: bytes.count, by: 48).map { Base64.encode(Array(bytes[$0...].prefix(48))) }
            certificates.append(
                "-----BEGIN CERTIFICATE-----\n\(lines.joined(separator: "\n"))\n-----END CERTIFICATE-----\n")
        }
        return certificates.isEmpty ? nil : certificates
    }

    /// Each certificate of `caCertificates` by itself.
    public var certificates: [String] { self.caCertificates.flatMap { Self.certificates(in: $0) ?? [] } }

    /// Returns the errors in how an interface refers to others.
    private func linkProblems(of interface: SiteInterface, at path: String) -> [FieldError] {
        var problems: [FieldError] = []
        let others = self.interfaces.filter { $0.name != interface.name }
        let bondedPorts = others.flatMap { $0.bond?.ports ?? [] }
        for (index, port) in (interface.bond?.ports ?? []).enumerated()
        where bondedPorts.contains(port) || self.interfaces.contains(where: { $0.name == port }) {
            let detail = "must be a port that is in no other bond and has no entry of its own in `interfaces`"
            problems.append(.invalid("\(path).bond.ports[\(index)]", .string(port), detail))
        }
        guard let vlan = interface.vlan else { return problems }
        let vlans = self.interfaces.filter { $0.vlan != nil }.map { $0.name }
        if (bondedPorts + vlans).contains(vlan.link) {
            let detail = "must be a bond, or a port that is in no bond"
            problems.append(.invalid("\(path).vlan.link", .string(vlan.link), detail))
        }
        if others.contains(where: { $0.vlan == vlan }) {
            problems.append(.invalid("\(path).vlan.id", JSONValue(vlan.id), "must be unique on \(vlan.link)"))
        }
        return problems
    }

    /// Whether a host can keep an address: an interface has it, or no interface has a static address of its range.
    /// A host that loses its address for another reason notices that when it tries the properties.
    public func mayKeep(_ address: IPAddress) -> Bool {
        let devices = links.map(\.device)
        if devices.contains(where: { $0.ipAddresses.contains(address) }) { return true }
        return !devices.filter { !$0.usesDHCP }.flatMap { $0.addresses }
            .contains { IPAddressRange($0)?.contains(address) ?? false }
    }

    /// Returns the message for a member of a cluster that would lose its address.
    public static func fixedAddressRule(for address: String) -> String {
        "a member of a cluster must keep its address, \(address); to change it, put the new one into "
            + "spec.site.nodeAddresses of its EdgeHost, or first remove the host from its pool"
    }
}

extension SiteProxy {
    fileprivate func problems(at path: String, allowsCredentials: Bool) -> [FieldError] {
        var problems = ValueSyntax.exception.problems(in: self.noProxy, at: "\(path).noProxy")
        for (key, text) in [("httpProxy", self.httpProxy), ("httpsProxy", self.httpsProxy)] {
            guard let detail = text.flatMap({ problem(ofURL: $0, allowsCredentials: allowsCredentials) }) else {
                continue
            }
            problems.append(FieldError(.invalid, "\(path).\(key)", detail))
        }
        if !isSet, json != [:] {
            problems.append(.required("\(path).httpProxy", "the other fields have no effect without a proxy"))
        }
        if allowsCredentials, self.credentialsFrom != nil {
            let detail = "user data cannot refer to a Secret; write http://user:password@host:port"
            problems.append(.forbidden("\(path).credentialsFrom", detail))
        }
        return problems
    }

    private func problem(ofURL text: String, allowsCredentials: Bool) -> String? {
        if text.contains("@"), !allowsCredentials {
            return "must not contain credentials; put them into a Secret, and name it in credentialsFrom"
        }
        guard let url = ServerURL(root: text) else {
            return "must be a URL such as http://proxy.example.com:3128, with any credentials percent-encoded"
        }
        guard url.isHTTPS, self.httpProxy?.hasPrefix("http://") != true else { return nil }
        return "must start with http://, which the agent needs; only httpsProxy beside such an httpProxy may use TLS"
    }
}

extension SiteInterface {
    fileprivate func problems(at path: String) -> [FieldError] {
        var problems = ValueSyntax.interface.problems(in: self.name, at: "\(path).name")
        problems += ValueSyntax.prefixedAddress.problems(in: self.addresses, at: "\(path).addresses")
        problems += ValueSyntax.address.problems(in: self.nameservers, at: "\(path).nameservers")
        problems += ValueSyntax.interface.problems(in: self.vlan?.link, at: "\(path).vlan.link")
        problems += ValueSyntax.interface.problems(in: self.bond?.ports ?? [], at: "\(path).bond.ports")
        if self.vlan != nil, self.bond != nil {
            problems.append(.forbidden("\(path).vlan", "a bond is no VLAN; add an interface whose vlan.link names it"))
        }
        if let gateway = self.gateway, !link.device.reaches(gateway) {
            problems.append(.invalid("\(path).gateway", .string(gateway), NetworkDevice.gatewayRule))
        }
        return problems
    }
}
