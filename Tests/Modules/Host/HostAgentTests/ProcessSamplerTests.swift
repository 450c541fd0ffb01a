import CorbelAPI
import EffectsLinux
import HubSync
import Testing

@testable import HostAgent

@Suite("Measuring a host's processes")
struct ProcessSamplerTests {
    @Test("A name may look like further fields")
    func readsStat() {
        let sample = ProcessSampler.Sample(stat: "7 (a) S 1 (b)) S 1 7 7 0 -1 4194560 90 0 0 0 12 30 5 6 20 0 1 0 9")
        #expect(sample?.name == "a) S 1 (b)" && sample?.ticks == 42)
        #expect(ProcessSampler.Sample(stat: "") == nil)
    }

    @Test(
        "A pod is found under both cgroup drivers",
        arguments: [
            "0::/kubepods.slice/kubepods-burstable-pod0a1b2c3d_0000_4000_8000_0123456789ab.slice/cri-1.scope",
            "0::/kubepods/burstable/pod0a1b2c3d-0000-4000-8000-0123456789ab/1f",
        ])
    func findsPod(groups: String) {
        #expect(ProcessSampler.pod(inControlGroups: groups) == "0a1b2c3d-0000-4000-8000-0123456789ab")
    }

    @Test("The kernel's own files are read")
    func measuresThisMachine() async throws {
        let measured = try await ProcessSampler(files: LinuxFiles(), time: SystemClock()).measure()
        #expect(measured.processes.contains { $0.kibibytes > 1024 && !$0.name.isEmpty })
    }
}
