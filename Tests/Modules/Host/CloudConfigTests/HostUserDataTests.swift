import CloudConfig
import CorbelAPI
import Testing
import YAML

@Suite("A host's own user data")
struct HostUserDataTests {
    /// Has the frame of a certificate, which is all that user data is checked for.
    private static let certificate =
        "-----BEGIN CERTIFICATE-----\n\(Base64.encode([0x30, 0x82, 0, 2, 1, 2]))\n-----END CERTIFICATE-----\n"

    private func load(_ yaml: String) throws -> HostUserData { try HostUserData(try JSONValue(yaml: yaml)) }

    @Test("Palette's keys have the effect of Corbel's")
    func translatesPalette() throws {
        let data = try load(
            """
            stylus:
              managementMode: central
              users: [{name: ada}]
              site:
                paletteEndpoint: hub.example:7443
                edgeHostToken: abc
                projectName: Shops
                prefix: till
                tags: {floor: 2}
                deviceUIDPaths: [{name: /sys/class/dmi/id/board_serial}]
                ntpServers: [time.example]
                caCerts: [\(Base64.encode(Array(Self.certificate.utf8)))]
                network:
                  httpProxy: http://ada:secret@proxy.example
                  noProxy: .example, 10.0.0.0/8
                  nameserver: 192.0.2.53
                  interfaces:
                    eno1: {type: static, ipAddress: 192.0.2.11, mask: 255.255.255.0, gateway: 192.0.2.1}
                    eno2: {type: dhcp, nameserver: 198.51.100.53}
            install: {device: /dev/vda}
            hostname: x
            """)
        let site = """
            proxy: {httpProxy: "http://ada:secret@proxy.example", noProxy: [.example, 10.0.0.0/8]}
            ntpServers: [time.example]
            nameservers: [192.0.2.53]
            caCertificates: [\(JSONValue.string(Self.certificate).encodedText)]
            interfaces:
            - {name: eno1, addresses: [192.0.2.11/24], gateway: 192.0.2.1}
            - {name: eno2, nameservers: [198.51.100.53]}
            """
        #expect(try data.site.json == JSONValue(yaml: site))
        let registration = data.registration
        #expect(registration.hubURL == "https://hub.example:7443" && registration.ca == Self.certificate)
        #expect([registration.token, registration.project, registration.prefix] == ["abc", "shops", "till"])
        #expect(registration.labels == ["floor": "2"] && registration.idPaths == ["/sys/class/dmi/id/board_serial"])
        #expect(data.cloudConfig == ["hostname": "x", "users": [["name": "ada"]]])
        #expect(data.install.devices == ["/dev/vda"] && data.warnings.isEmpty)
    }

    @Test(
        "A key without an effect has a warning",
        arguments: [
            ("stylus: {localUI: {port: 1}, includeTui: true}", "stylus.includeTui"),
            ("stylus: {localUI: {login: {disableRateLimiting: true}}}", "stylus.localUI.login"),
            ("stylus: {site: {name: $random}}", "stylus.site.name"),
            ("stylus: {site: {twoNode: true}}", "stylus.site.twoNode"),
            (
                "stylus: {site: {network: {interfaces: {e0: {type: static, ipAddress: 10.0.0.5/24, mask: 16}}}}}",
                "stylus.site.network.interfaces.e0.mask"
            ),
            ("stylus: {site: {caCerts: [todo]}}", "stylus.site.caCerts[0]"),
            ("{stylus: {site: {name: a}}, corbel: {name: b}}", "stylus.site.name"),
            (
                "stylus: {site: {network: {interfaces: {e0: {gateway: 192.0.2.1}}}}}",
                "stylus.site.network.interfaces.e0.gateway"
            ),
        ])
    func warns(yaml: String, field: String) throws {
        #expect(try load(yaml).warnings.map { String($0.prefix { $0 != ":" }) } == [field])
    }

    @Test(
        "An error names the key as it is written, and no password",
        arguments: [
            ("stylus: {site: {nmae: a}}", "stylus.site.nmae"),
            ("stylus: {site: {insecureSkipVerify: true}}", "stylus.site.insecureSkipVerify"),
            ("stylus: {site: {network: {httpProxy: 'http://a:hunter2 @p'}}}", "stylus.site.network.httpProxy"),
            (
                "stylus: {site: {network: {interfaces: {e0: {type: static, ipAddress: 10.0.0.7, mask: 255.0.1.0}}}}}",
                "stylus.site.network.interfaces.e0.ipAddress"
            ),
            ("corbel: {hub: {url: 'http://hub'}}", "corbel.hub.url"), ("corbel: {hub: {ca: x}}", "corbel.hub.ca"),
            ("corbel: {site: {proxy: 'http://a:hunter2@p'}}", "corbel.site.proxy"),
            ("corbel: {hub: {url: 'https://a:hunter2@hub'}}", "corbel.hub.url"),
            ("corbel: {managementMode: local, localUI: {port: 0}}", "corbel.localUI.port"),
            ("stylus: {localUI: {port: 7443}}", "stylus.localUI.port"),
            ("corbel: {site: {ntp: [a]}}", "corbel.site.ntp"),
            ("corbel: {labels: {corbel.dev/pool: a}}", "corbel.labels.corbel.dev/pool"),
        ])
    func refuses(yaml: String, field: String) {
        let error = #expect(throws: StatusError.self) { try load(yaml) }
        #expect(error?.causes.map(\.field) == [field])
        #expect(error?.message.contains("hunter2") == false)
    }

    @Test("A site's document overrides the installer's, whichever keys they use, and adds to its stages")
    func merges() throws {
        let installer = "{corbel: {name: a, project: p, hub: {token: t}}, stages: {boot: [{name: first}]}}"
        let site = "{stylus: {site: {name: b, edgeHostToken: u}}, stages: {boot: [{name: second}]}}"
        let merged = HostUserData.merging(try JSONValue(yaml: site), over: try JSONValue(yaml: installer))
        let data = try HostUserData(merged)
        #expect([data.registration.name, data.registration.project, data.registration.token] == ["b", "p", "u"])
        #expect(data.cloudConfig == ["stages": ["boot": [["name": "first"], ["name": "second"]]]])
        #expect(try HostUserData(HostUserData.removingToken(from: merged)).registration.token == nil)
    }

    @Test(
        "Local management without an administrator who can sign in has a warning",
        arguments: [
            ("users: [{name: ada, passwd: $6$a, lock_passwd: false, groups: [corbel-admin]}]", false),
            ("stages: {boot: [{users: {root: {passwd: $6$a}}}]}", false), ("hostname: a", true),
            ("users: [{name: ada, passwd: $6$a}, {name: bob, groups: [sudo]}]", true),
            ("users: [{name: ada, lock_passwd: true, groups: [sudo]}]", true),
        ])
    func needsAdministrator(yaml: String, warns: Bool) throws {
        let found = HostUserData.check(try JSONValue(yaml: "corbel: {managementMode: local}\n" + yaml))
        let hasWarning = found.warnings.contains { $0.hasPrefix("users: local management") }
        #expect(found.problems.isEmpty && hasWarning == warns)
    }
}
