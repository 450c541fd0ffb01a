import CorbelAPI
import Testing

@testable import VirtualMachines

@Suite("The objects of virtual machines")
struct VirtualMachineTests {
    private static let local = DiskStorage(className: "local")

    /// As somebody would write it by hand.
    private static let foreign = VirtualMachine(json: [
        "metadata": ["namespace": "shop", "name": "erp", "uid": "1"],
        "spec": [
            "template": [
                "spec": [
                    "domain": [
                        "cpu": ["sockets": 2, "cores": 2, "model": "host-passthrough"],
                        "resources": ["requests": ["memory": "1.5Gi"], "limits": ["memory": "2Gi"]],
                        "devices": [
                            "disks": [["name": "disk-1", "disk": ["bus": "sata"], "serial": "A"]],
                            "interfaces": [["name": "lan", "bridge": [:], "macAddress": "00:50:56:00:00:01"]],
                        ],
                    ], "networks": [["name": "lan", "multus": ["networkName": "office"]]],
                    "volumes": [["name": "disk-1", "persistentVolumeClaim": ["claimName": "data"]]],
                ]
            ]
        ],
    ])

    @Test("Saving the values that a machine has changes nothing")
    func keepsUnchangedValues() {
        var machine = Self.foreign
        #expect(machine.processors == 4 && machine.memoryMiB == 1536 && machine.firmware == .bios)
        machine.processors = 4
        machine.memoryMiB = 1536
        machine.connect(machine.interfaces[0], to: .attachment("shop/office"))
        #expect(machine == Self.foreign)
    }

    @Test("A change keeps the fields that it does not concern")
    func changesForeignMachine() {
        var machine = Self.foreign
        machine.processors = 3
        machine.memoryMiB = 4096
        machine.connect(machine.interfaces[0], to: .pod)
        machine.addInterface(to: .attachment("default/site"), macAddress: "02:00:00:00:00:01")
        machine.addDisk(from: .blank, gibibytes: 1, on: Self.local, suffix: "x", devices: machine.devices)
        #expect(machine.domain["cpu"] == ["cores": 3, "model": "host-passthrough"])
        #expect(machine.domain["resources"] == ["requests": [:], "limits": [:]] && machine.memoryMiB == 4096)
        #expect(
            machine.domain["devices", "interfaces"] == [
                ["name": "lan", "masquerade": [:], "macAddress": "00:50:56:00:00:01"],
                ["name": "nic-1", "model": "e1000e", "macAddress": "02:00:00:00:00:01", "bridge": [:]],
            ])
        // With a boot order on the new disk alone, the firmware would no longer try the first.
        #expect(machine.domain[list: "devices", "disks"].last == ["name": "disk-2", "disk": ["bus": "sata"]])
        #expect(machine.owns(ConfigMap(name: "erp-disk-2-x")) && !machine.owns(ConfigMap(name: "data")))
    }

    @Test("The devices that KubeVirt adds by itself stay, and stay first")
    func keepsImplicitDevices() {
        var machine = Self.foreign
        machine.template["networks"] = nil
        machine.domain["devices"] = [:]
        machine.addDisk(from: .blank, gibibytes: 1, on: Self.local, suffix: "x", devices: machine.devices)
        machine.addInterface(to: .attachment("default/site"), macAddress: "02:00:00:00:00:01")
        #expect(
            machine.domain["devices", "disks"] == [["name": "disk-1"], ["name": "disk-2", "disk": ["bus": "sata"]]])
        #expect(machine.interfaces.map(\.network) == [.pod, .attachment("default/site")])
        #expect(machine.removableDisks.map(\.name) == ["disk-2"])
    }

    @Test("A machine without interfaces is not connected to the pod network")
    func staysDisconnected() {
        var machine = Self.foreign
        machine.connect(machine.interfaces[0], to: nil)
        #expect(machine.domain["devices", "autoattachPodInterface"] == false)
    }

    @Test("An installer boots only while the disk is blank, and UEFI keeps its variables")
    func bootsInstaller() throws {
        var machine = VirtualMachine(namespace: "shop", name: "erp")
        machine.addDisk(from: .blank, gibibytes: 20, on: Self.local, suffix: "x", devices: .virtio)
        let before = machine
        machine.addDisk(from: .upload, gibibytes: 8, on: Self.local, suffix: "x", devices: nil)
        #expect(machine.domain[list: "devices", "disks"].map { $0["bootOrder"] } == [1, 2])
        machine.remove(try #require(machine.disks.first(where: { $0.isCD })))
        #expect(machine == before)
        for firmware in VirtualMachine.Firmware.allCases {
            machine.setFirmware(firmware, keepsVariables: true)
            #expect(machine.firmware == firmware)
        }
        #expect(machine.domain["firmware", "bootloader", "efi"] == ["secureBoot": true, "persistent": true])
    }

    @Test("A class gets the modes in which machines can migrate, and the default class comes first")
    func choosesModes() {
        func named(_ name: String, _ json: JSONValue = [:]) -> Unstructured {
            var object = Unstructured(json: json)
            object.name = name
            return object
        }
        let modes: JSONValue = [
            ["accessModes": ["ReadWriteOnce"], "volumeMode": "Filesystem"],
            ["accessModes": ["ReadWriteMany"], "volumeMode": "Block"],
        ]
        var local = named("local")
        local.annotations = ["storageclass.kubernetes.io/is-default-class": "true"]
        let all = DiskStorage.all(
            of: [named("ceph"), local], profiles: [named("ceph", ["status": ["claimPropertySets": modes]])])
        #expect(all == [Self.local, DiskStorage(className: "ceph", isShared: true, isBlock: true)])
        #expect(all[1].forFiles == DiskStorage(className: "ceph"))
    }
}
