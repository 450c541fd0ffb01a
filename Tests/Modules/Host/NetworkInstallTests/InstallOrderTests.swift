import APICore
import ContentStore
import OCI
import Testing

@testable import NetworkInstall

@Suite("Orders to install machines")
struct InstallOrderTests {
    private static let mac = "00:00:5e:00:53:04"

    private func order(
        project: String = "default", mac: String? = mac, installationID: String? = nil, count: Int = 1
    ) -> JSONValue {
        let installer = StoredInstaller(name: "debian", file: Descriptor(mediaType: .bytes, of: [1]))
        let machine = InstallOrder.Machine(name: "till", macAddress: mac, userData: [:], installationID: installationID)
        return InstallOrder(
            project: project, installer: installer, trustedKeys: ["key"],
            machines: Array(repeating: machine, count: count)
        ).json
    }

    @Test("An order survives its way to the host")
    func roundTrips() throws {
        let json = order(installationID: "01234567-89ab-cdef-0123-456789abcdef")
        #expect(try InstallOrder(json: json).json == json)
    }

    @Test("A host refuses what would change a path, dnsmasq's configuration or GRUB's variables")
    func refusesInjections() {
        let orders = [
            order(project: "../other"), order(mac: Self.mac + "\ndhcp-script=/bin/sh"),
            order(mac: "00:00:5e:*:*:*"), order(installationID: "1\nin_memory=1"), order(count: 0),
            order(count: InstallOrder.limit + 1),
        ]
        for json in orders { #expect(throws: StatusError.self) { try InstallOrder(json: json) } }
    }

    @Test("dnsmasq hands out no addresses, and gives each listed machine only its own script")
    func proxyServesListedMachines() {
        let scripts = [Self.mac: "http://192.0.2.1/a", "00:00:5e:00:53:05": "http://192.0.2.1/b"]
        let lines = ProxyDHCP(address: "192.0.2.1", scripts: scripts, directory: "/ipxe").text.split(separator: "\n")
        #expect(lines.filter { $0.hasPrefix("dhcp-range") } == ["dhcp-range=192.0.2.1,proxy"])
        #expect(lines.contains("dhcp-ignore=tag:!listed"))
        #expect(lines.contains("dhcp-mac=set:machine0,\(Self.mac)"))
        #expect(Set(lines.filter { $0.contains("tag:machine0") }.map { $0.suffix(2) }) == ["/a"])
    }
}
