import CorbelAPI
import HostLinux
import Testing

@Suite("Paths of slots and boot variables in the agent's configuration")
struct LinuxHostConfigurationTests {
    @Test("The defaults are the partition labels and the EFI system partition")
    func appliesDefaults() throws {
        let host = try LinuxHostConfiguration(json: ["name": "host-1"])
        #expect(host.slotA == "/dev/disk/by-partlabel/CORBEL_A")
        #expect(host.slotB == "/dev/disk/by-partlabel/CORBEL_B")
        #expect(host.bootVariables == "/boot/efi/corbel")
    }

    @Test("Each path can be configured")
    func readsPaths() throws {
        let host = try LinuxHostConfiguration(json: [
            "host": ["slots": ["a": "/dev/vda2", "b": "/dev/vda3"], "bootVariables": "/boot/vars"]
        ])
        #expect([host.slotA, host.slotB, host.bootVariables] == ["/dev/vda2", "/dev/vda3", "/boot/vars"])
    }

    @Test(
        "An error names the invalid field and its value",
        arguments: [
            (["slots": ["a": "dev/vda2"]], "host.slots.a", "dev/vda2"),
            (["slots": ["b": 7]], "host.slots.b", "7"),
            (["slots": ["a": "/same", "b": "/same"]], "host.slots.b", "/same"),
            (["bootVariables": ""], "host.bootVariables", ""),
            (["bootVariables": "/boot/"], "host.bootVariables", "/boot/"),
        ] as [(JSONValue, String, String)])
    func namesInvalidField(host: JSONValue, field: String, value: String) throws {
        let error = try #require(throws: StatusError.self) {
            try LinuxHostConfiguration(json: ["name": "host-1", "host": host])
        }
        #expect(error.reason == .invalid)
        #expect(error.message.contains("\(field): ") && error.message.contains(value))
    }

    @Test("Unknown fields are reported but accepted, since an older agent may read a newer configuration")
    func reportsUnknownFields() throws {
        let host = try LinuxHostConfiguration(json: ["host": ["bootvariables": "/boot", "slots": ["c": "/dev/vda4"]]])
        #expect(host.unknownFields.map(\.field) == ["host.bootvariables", "host.slots.c"])
        #expect(host.bootVariables == "/boot/efi/corbel")
    }
}
