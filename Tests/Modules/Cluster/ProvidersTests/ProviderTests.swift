import CorbelAPI
import Effects
import Providers
import Provisioning
import TestSupport
import Testing

@Suite("Providers")
struct ProviderTests {
    private static func ec2(_ code: String) -> String {
        "<?xml version='1.0'?><Response><Errors><Error><Message/><Code>\(code)</Code></Error></Errors></Response>"
    }

    /// A vCenter at which the folder's path names a datacenter.
    private static let datacenter = """
        <Envelope><Body><RetrieveServiceContentResponse/><LoginResponse/><RetrievePropertiesResponse/>
        <FindByInventoryPathResponse><returnval type="Datacenter">dc</returnval></FindByInventoryPathResponse>
        </Body></Envelope>
        """

    private static let failures: [(ProviderType, Int, String, ProviderError.Reason)] = [
        (.aws, 400, ec2("VcpuLimitExceeded"), .quotaExceeded), (.aws, 503, ec2("RequestLimitExceeded"), .unavailable),
        (.aws, 200, "<html><p>A proxy's page<></html></></>", .unavailable), (.vsphere, 200, "<", .unavailable),
        (
            .vsphere, 500,
            "<s:Envelope><s:Body><s:Fault><detail><F xsi:type='NoDiskSpace'/></detail></s:Fault></s:Body></s:Envelope>",
            .quotaExceeded
        ),
        (.vsphere, 200, datacenter, .invalid),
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
        let provider = try factory.make(
            InfrastructureSpec { ($0.provider, $0.endpoint) = (type, "https://provider") }, credentials: credentials)
        let error = await #expect(throws: ProviderError.self) { _ = try await provider.find(owner: "corbel-0") }
        #expect(error?.reason == reason && files.texts.isEmpty && !commands.lines.joined().contains("secret"))
    }

    @Test("virsh runs only with the address that was checked", arguments: ["", "cannot be preloaded"], ["", "."])
    func pinsAddress(warning: String, dot: String) async throws {
        let files = MemoryFiles()
        let commands = RecordedCommands { (command: Command) -> CommandResult in
            let hosts = files.texts[command.environment["NSS_WRAPPER_HOSTS"] ?? ""]
            #expect(hosts?.hasSuffix("10.0.5.1 kvm.example\n") == true)
            #expect(command.environment["LD_PRELOAD"] == "libnss_wrapper.so")
            return CommandResult(.exited(0), errorOutput: Array(warning.utf8))
        }
        var factory = ProviderFactory(files: files, commands: commands, time: ManualClock(), random: CountedRandom()) {
            _, _ in ScriptedHTTPClient { _ in HTTPResponse(status: 500) }
        }
        factory.destinations = .resolvingNames(to: "10.0.5.1")
        let provider = try factory.make(
            InfrastructureSpec(json: [
                "provider": "Libvirt", "endpoint": .string("qemu+tls://kvm.example\(dot)/system"),
            ]),
            credentials: ["ca.crt": "a", "tls.crt": "b", "tls.key": "c"])
        let found = try? await provider.find(owner: "corbel-0")
        #expect((found != nil) == warning.isEmpty)
        #expect(commands.lines.contains { $0.hasPrefix("virsh") } == warning.isEmpty)
    }

    private func webhook(_ status: Int, _ text: String) throws -> any MachineProvider {
        let factory = ProviderFactory(
            files: MemoryFiles(), commands: RecordedCommands(.exited(0)), time: ManualClock(), random: CountedRandom()
        ) { _, _ in ScriptedHTTPClient { _ in HTTPResponse(status: status, body: Array(text.utf8)) } }
        return try factory.make(
            InfrastructureSpec(json: ["provider": "Webhook", "endpoint": "https://provider"]),
            credentials: ["token": "secret"])
    }

    @Test("The machines of other owners are not found, even if a server lists them")
    func ignoresOthers() async throws {
        let text = #"{"instances": [{"name": "corbel-0-a", "power": "On"}, {"name": "mail", "power": "On"}]}"#
        let names = try await webhook(200, text).find(owner: "corbel-0").map { $0.name }
        #expect(names == ["corbel-0-a"])
    }

    private static let verdicts: [(Int, String, [Finding.Severity], String)] = [
        (200, "", [], ""), (401, "", [.blocks], "credentials"), (503, "", [.risks], "reachable"),
        (422, "QuotaExceeded", [.blocks, .blocks], "quota"), (422, "NetworkNotFound", [.blocks, .blocks], "network"),
    ]

    @Test("A plan has a finding for each refused pool, or one for all", arguments: verdicts)
    func findings(status: Int, reason: String, severities: [Finding.Severity], remedy: String) async throws {
        let provider = try webhook(status, #"{"reason": "\#(reason)"}"#)
        var cluster = EdgeCluster(name: "edge")
        cluster.spec = ["pools": [["machineTemplate": [:]], ["hosts": ["a"]], ["machineTemplate": [:]]]]
        let access = ProviderAccess(time: ManualClock()) { _, _ in provider }
        let found = await access.findings(of: cluster, credentials: nil)
        let actual: [Finding.Severity] = found.map { $0.severity }
        #expect(actual == severities)
        for finding in found { #expect(finding.remedy.contains(remedy)) }
    }

    @Test("A setting that is missing, or that the provider would ignore, is refused")
    func settings() {
        let settings = InfrastructureSpec(json: ["provider": "AWS", "zone": "a", "endpoint": "qemu+tls://a/system"])
        let errors = settings.problems(at: "i") + settings.problems(of: InstanceTemplate(json: ["cpus": 2]), at: "t")
        let fields = errors.map(\.field)
        #expect(fields == ["i.region", "i.zone", "i.endpoint", "t.instanceType", "t.cpus"])
    }
}
