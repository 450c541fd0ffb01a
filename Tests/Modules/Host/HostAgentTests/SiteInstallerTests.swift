import CorbelAPI
import Effects
import HostStorage
import TestSupport
import Testing

@testable import HostAgent

@Suite("Site properties at boot")
struct SiteInstallerTests {
    private static let certificate = "-----BEGIN CERTIFICATE-----\nMIIAAgEC\n-----END CERTIFICATE-----\n"

    @Test(
        "A boot has the confirmed properties over the user data's, and rebuilds the trust store only after a change",
        arguments: ["/usr/local/share/ca-certificates", "/etc/pki/trust/anchors"])
    func preparesBoot(anchors: String) async throws {
        let own: JSONValue = ["ntpServers": ["own"], "caCertificates": [.string(Self.certificate)]]
        let record: JSONValue = [
            "confirmed": ["shared": ["ntpServers": ["confirmed"]]],
            "trial": ["shared": ["ntpServers": ["new"]]],
        ]
        let host = try TestHost(files: [
            "/data/user-data.json": #"{"corbel": {"site": \#(own.encodedText)}}"#,
            "/data/site-properties.json": record.encodedText, "\(anchors)/other.crt": "other",
        ])
        let installer = SiteInstaller(files: host.files, commands: host.commands, services: host.effects.services)
        for _ in 0..<2 { try await installer.prepareBoot(from: "/data", logger: host.logger) }
        #expect(host.files.texts["/run/systemd/timesyncd.conf.d/90-corbel.conf"] == "[Time]\nNTP=confirmed\n")
        #expect(host.files.texts["\(anchors)/corbel-site-0.crt"] == Self.certificate)
        try await host.files.remove("/data/user-data.json")
        try await installer.prepareBoot(from: "/data", logger: host.logger)
        #expect(try await host.files.list(anchors).map(\.name) == ["other.crt"])
        #expect(host.commands.lines.count { $0.hasPrefix("update-ca-certificates") } == 2)
    }
}
