import CorbelAPI
import Effects
import Providers
import TestSupport
import Testing

@Suite("Providers")
struct ProviderTests {
    private static func ec2(_ code: String) -> String {
        "<?xml version='1.0'?><Response><Errors><Error><Message/><Code>\(code)</Code></Error></Errors></Response>"
    }

    private static let failures: [(ProviderType, Int, String, ProviderError.Reason)] = [
        (.aws, 400, ec2("VcpuLimitExceeded"), .quotaExceeded), (.aws, 503, ec2("RequestLimitExceeded"), .unavailable),
        (.aws, 200, "<html><p>A proxy's page<></html></></>", .unavailable), (.vsphere, 200, "<", .unavailable),
        (
            .vsphere, 500,
            "<s:Envelope><s:Body><s:Fault><detail><F xsi:type='NoDiskSpace'/></detail></s:Fault></s:Body></s:Envelope>",
            .quotaExceeded
        ),
        (.webhook, 200, "{}", .unavailable), (.webhook, 403, #"{"reason": "QuotaExceeded"}"#, .quotaExceeded),
        (.gcp, 200, "", .unauthorized), (.libvirt, 1, "error: No space left on device", .quotaExceeded),
    ]

    @Test("A failure has its reason, never reads as an empty list, and leaves no credentials", arguments: failures)
    func failure(type: ProviderType, status: Int, text: String, reason: ProviderError.Reason) async throws {
        let (files, commands) = (MemoryFiles(), RecordedCommands(.exited(Int32(status)), errorOutput: text))
        let factory = ProviderFactory(files: files, commands: commands, time: ManualClock(), random: CountedRandom()) {
            _, _ in ScriptedHTTPClient { _ in HTTPResponse(status: status, body: Array(text.utf8)) }
        }
        let credentials = Dictionary(uniqueKeysWithValues: type.credentialKeys.map { ($0, "secret") })
        let provider = try factory.make(InfrastructureSpec { $0.provider = type }, credentials: credentials)
        let error = await #expect(throws: ProviderError.self) { _ = try await provider.find(owner: "corbel-0") }
        #expect(error?.reason == reason && files.texts.isEmpty && !commands.lines.joined().contains("secret"))
    }

    @Test("A setting that is missing, or that the provider would ignore, is refused")
    func settings() {
        let settings = InfrastructureSpec(json: ["provider": "AWS", "zone": "a", "endpoint": "qemu+tls://a/system"])
        let errors = settings.problems(at: "i") + settings.problems(of: InstanceTemplate(json: ["cpus": 2]), at: "t")
        let fields = errors.map(\.field)
        #expect(fields == ["i.region", "i.zone", "i.endpoint", "t.instanceType", "t.cpus"])
    }
}
