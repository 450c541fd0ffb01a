import CorbelAPI
import Testing

@testable import VirtualMachines

@Suite("The import of a guest of VMware")
struct ImportTests {
    /// What virt-v2v 2.6 has reported in the scenario `vm-import`.
    private static let report = """
                 memory: 402653184 (bytes)
               nr vCPUs: 1
               firmware: unknown
        \tBridge "VM Network" [vmxnet3]
        \tBridge "Shop floor" mac: 00:50:56:00:00:52 [vmxnet3]
              <virtual-size>805306368</virtual-size>
              <virtual-size>67108864</virtual-size>
          <firmware type='bios'/>
            <name>linux</name>
            <distro>debian</distro>
            <product_name>12.15</product_name>

        """

    private let subject: MachineImport
    private let jobs: ImportJob
    private let guest: SourceMachine
    private let machine: VirtualMachine

    init() throws {
        var subject = MachineImport(machine: "wiki", in: "shop", from: .upload, guest: "", hasAuthority: false)
        subject.uid = "first"
        self.subject = subject
        jobs = ImportJob(for: subject, image: "v2v", usesKVM: true)
        guest = try #require(SourceMachine(report: Self.report))
        let storage = [DiskStorage(className: "local"), DiskStorage(className: "ceph", isShared: true, isBlock: true)]
        var machine = subject.machine(for: guest, storage: storage, suffix: "x")
        machine.uid = "machine"
        self.machine = machine
    }

    /// Returns a Job that has ended, and its pod.
    private func ended(_ job: Unstructured, as condition: JSONValue, message: String = "") -> [Unstructured] {
        var (job, pod) = (job, Unstructured(Pod(name: job.name)))
        job.uid = job.name
        job.status = ["conditions": [["type": condition, "status": "True"]]]
        pod.setController(job)
        pod.status = ["containerStatuses": [["state": ["terminated": ["message": .string(message)]]]]]
        return [job, pod]
    }

    private func stage(_ objects: [Unstructured], machine: VirtualMachine? = nil) -> ImportState.Stage {
        ImportState(of: subject, objects: objects, machine: machine).stage
    }

    @Test("The report has the guest's hardware")
    func readsReport() {
        #expect(guest.system == "debian 12.15" && guest.firmware == .bios && guest.devices == .virtio)
        #expect(guest.memoryMiB == 384 && guest.diskSizes == [768 << 20, 64 << 20])
        #expect(guest.interfaces.map(\.network) == ["VM Network", "Shop floor"])
        #expect(guest.interfaces.map(\.macAddress) == [nil, "00:50:56:00:00:52"])
        let windows = Self.report.replacing("linux", with: "windows").replacing("'bios'", with: "'uefi'")
        #expect(SourceMachine(report: windows).map { ($0.devices, $0.firmware) == (.emulated, .uefi) } == true)
        #expect(SourceMachine(report: windows + "virtio-win\n")?.devices == .virtio)
    }

    @Test("A report without usable sizes is refused", arguments: ["", "-1", "0", "9223372036854775807", "1e9"])
    func refusesSize(size: String) {
        #expect(SourceMachine(report: Self.report.replacing("67108864", with: size)) == nil)
    }

    @Test("The stages follow from the objects")
    func followsStages() {
        var archive = subject.archive(gibibytes: 1, on: DiskStorage(className: "local"))
        #expect(stage([archive]) == .uploading)
        archive.status = ["phase": "Succeeded"]
        #expect(stage([archive]) == .idle(failure: nil))
        let log = "[ 0.1] Opening\nvirt-v2v: error: no root\nfound\n\nIf reporting bugs, run"
        let failed = ended(jobs.inspection(number: 9), as: "Failed", message: log)
        #expect(stage(failed) == .idle(failure: "no root found"))
        #expect(stage([jobs.inspection(number: 10)] + failed) == .inspecting)
        let inspected = failed + ended(jobs.inspection(number: 10), as: "Complete", message: Self.report)
        #expect(stage(inspected) == .choosing(guest))
        #expect(ImportState(of: subject, objects: inspected, machine: machine).nextJob == 11)
        // The hub may stop between the machine's creation and the Job's.
        #expect(stage(inspected + [archive], machine: machine) == .idle(failure: nil))
        let conversion = jobs.conversion(number: 11, into: machine)
        #expect(stage(inspected + [conversion], machine: machine) == .converting)
        #expect(stage(inspected + ended(conversion, as: "Complete"), machine: machine) == .converted)
    }

    @Test("Neither another machine of the same name nor an earlier import counts")
    func ignoresNamesakes() {
        let inspected = ended(jobs.inspection(number: 1), as: "Complete", message: Self.report)
        let all = inspected + ended(jobs.conversion(number: 2, into: machine), as: "Complete")
        var (next, finished, later) = (machine, machine, subject)
        next.uid = "another"
        finished.labels = [:]
        later.uid = "second"
        #expect(stage(all, machine: next) != .converted)
        #expect(ImportState(of: subject, objects: all, machine: finished).machine == nil)
        #expect(ImportState(of: later, objects: all, machine: nil).stage == .uploading)
    }

    @Test("Each disk is written to its own claim, which is large enough")
    func writesDisks() {
        let sizes = machine.importedClaims.map { $0.spec["resources", "requests", "storage"] }
        #expect(sizes == ["880Mi", "64Mi"] && !machine.isWanted && machine.importedClaims.allSatisfy(machine.owns))
        let container = jobs.conversion(number: 2, into: machine).spec[list: "template", "spec", "containers"][0]
        #expect(container["volumeDevices"] == [["name": "disk-1", "devicePath": "/disks/1"]])
        let script = container[list: "command"].last?.stringValue ?? ""
        #expect(script.contains("/disks/0/disk.img disk-sda\n") && script.contains("/disks/1 disk-sdb\n"))
    }

    @Test("The progress is that of the last step")
    func readsProgress() {
        let log = "[ 185.1] Copying disk 1/2\n█ 100% [****]\n[ 190.3] Copying disk 2/2\n"
        #expect(ImportState.progress(in: log) == ("Copying disk 2/2", nil))
        #expect(ImportState.progress(in: log + "▝   0% [----]\n▐  41% [**--]\n") == ("Copying disk 2/2", 41))
    }
}
