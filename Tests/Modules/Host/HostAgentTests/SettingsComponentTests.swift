import Components
import CorbelAPI
import Effects
import EffectsLinux
import HostStateMachine
import HostStorage
import HubSync
import PKI
import SiteServices
import TestSupport
import Testing

@testable import CloudConfig
@testable import HostAgent
@testable import HubConnection
@testable import LocalHubs

@Suite("The components that keep a host's settings and keys")
struct SettingsComponentTests {
    private func makeCA() throws -> PEM {
        try CertificateAuthority.selfSigned(commonName: "a", now: ManualClock.start, random: SystemRandom()).certificate
    }

    @Test("A host saves the hub that its site names, and ends its agent")
    func followsHubMove() async throws {
        let host = try TestHost(files: TestHost.registeredFiles)
        var next = HubAssignment()
        next.url = "https://192.0.2.12:7443"
        next.ca = try makeCA().text
        next.hostCA = try makeCA().text
        next.revisionKey = try Signer().verifier.pem.text
        var controller = HubMoveController(
            configuration: host.configuration, registration: try await host.hub.register(), access: host.site,
            logger: host.logger, shutdown: Signal())
        controller.access.assignedHub.change { $0 = next }
        try await controller.reconcile()
        let saved = try await AssignedHubStore(host: host.configuration, files: host.files).load(logger: host.logger)
        #expect(saved == next)
        #expect(controller.shutdown.isSent)
    }

    @Test("The hub gets the recovery key, and the host keeps a receipt")
    func reportsRecoveryKey() async throws {
        let host = try TestHost(files: TestHost.registeredFiles, responses: { _ in HTTPResponse([:]) })
        let record = host.executor.record
        try await host.files.writeDurably(record.path(of: .recoveryKey), Array("secret\n".utf8), mode: 0o600)
        let reporter = RecoveryKeyReporter(
            record: record, hub: host.hub, configuration: host.configuration, commands: host.commands)
        _ = try await reporter.hub.register()
        try await reporter.reconcile()
        let request = try #require(host.httpClient.calls.first)
        let body: JSONValue = ["key": "secret"]
        #expect(request.url.hasSuffix("/recovery-key"))
        #expect(request.body == body.encoded)
        #expect(try await record.awaitsRecoveryKeyReceipt() == false)
    }

    @Test("A task from the hub reaches the state machine once")
    func passesOnStandaloneTask() async throws {
        let host = try TestHost(files: TestHost.registeredFiles)
        let hub = host.hub
        let machine = MachineLink(
            hostName: TestHost.name, address: TestHost.address, namespace: "default", owners: { [] }, time: host.time,
            logger: host.logger)
        let link = SystemLink(
            try await hub.register(), hub: hub, machine: machine, trials: host.executor.trials, time: host.time,
            logger: host.logger)
        let task = HostTask(id: "t1", type: .reboot, epoch: 1, leaseTransitions: 0)
        hub.session.push(TestHost.greeting())
        hub.session.change { $0.instructions?.task = task }
        let events = Observed<[HostEvent]>([])
        let controller = SystemController(
            link: link, settings: host.executor.settings, send: { event in events.change { $0.append(event) } })
        for _ in 0..<2 { await controller.reconcile() }
        #expect(events.value == [.standaloneSpecChanged(HostSpec(task: task).on(.local))])
    }

    @Test("The screen shows the host's name and its local UI")
    func showsStateOnScreen() async throws {
        let host = try TestHost(files: [RegistrationScreen.link: ""])
        let hub = host.hub
        let clock = try await ClockController(host.configuration, effects: host.effects, hub: hub, logger: host.logger)
        let agent = AgentHost(
            configuration: host.configuration, effects: host.effects, hub: hub, trials: host.executor.trials,
            clock: clock, localHub: nil, logger: host.logger)
        agent.state.change { $0.localUI = [ScreenFact("Local UI", "https://192.0.2.11:5080")] }
        var screen = agent.components.first { $0.name == "screen" }
        try await screen?.reconcile()
        let text = try #require(host.files.texts[RegistrationScreen.path])
        #expect(text.contains("Corbel: host-1") && text.contains("https://192.0.2.11:5080"))
    }

    @Test("A damaged CA is replaced with the copy from an earlier pass")
    func repairsSharedKeys() async throws {
        let path = "/etc/kubernetes/pki/ca.crt"
        let ca = try makeCA().text
        let host = try TestHost(files: [path: ca])
        let controller = SharedKeysController(executor: host.executor)
        try await controller.reconcile()
        try await host.files.writeDurably(path, Array("damaged".utf8), mode: 0o644)
        try await controller.reconcile()
        #expect(host.files.texts[path] == ca)
    }

    @Test("A member without a default route gets one on the interface that has its address")
    func addsFallbackRoute() async throws {
        let commands = RecordedCommands(.exited(0), output: #"[{"ifname": "eth0"}]"#)
        let host = try TestHost(files: ["/proc/net/route": ""], commands: commands)
        try await FallbackRouteController(effects: host.effects, addresses: { [TestHost.address] }).reconcile()
        let route = "ip route replace default via 169.254.0.254 onlink dev eth0 src 192.0.2.11 metric 2147483647"
        #expect(commands.lines.last == route)
    }

    @Test("Site properties that a user of the local UI keeps are applied and saved")
    func appliesLocalEdit() async throws {
        var host = try TestHost()
        host.skippingTime = SkippingClock()
        let trials = host.executor.trials
        let properties = SiteProperties(json: ["ntpServers": ["192.0.2.1"]])
        trials.edit.change { $0 = SiteTrials.Edit(properties: properties, deadline: .seconds(180), keeps: true) }
        try await LocalEditController(trials: trials).reconcile()
        let record = await trials.store.record()
        #expect(record.confirmed.local == properties)
        #expect(host.restarts.names == ["systemd-timesyncd"])
        #expect(trials.edit.value == nil)
    }

    @Test("The overlay is created again for as long as its interface is missing")
    func keepsOverlayUp() async throws {
        let host = try TestHost()
        var record = SiteRecord()
        record.confirmed.overlay = OverlayInterface(json: ["address": "100.64.192.2", "prefix": 24, "link": "eth0"])
        var controller = OverlayController(trials: host.executor.trials)
        try await controller.trials.store.save(record)
        for _ in 0..<2 { try await controller.reconcile() }
        try await host.files.makeDirectory("/sys/class/net/corbel0", mode: 0o755)
        try await controller.reconcile()
        let change = "ip address replace 100.64.192.2/24 dev corbel0"
        #expect(host.commands.lines.filter { $0.hasPrefix("ip link add corbel0") }.count == 2)
        #expect(host.commands.lines.filter { $0.hasPrefix("ip address") } == [change, change])
    }

    @Test("An SSH key that the cluster's spec no longer has is revoked once")
    func revokesAccess() async throws {
        let value: JSONValue = ["cluster": "edge", "access": ["sshAuthorizedKeys": ["new"]]]
        let secret: JSONValue = [
            "apiVersion": "v1", "kind": "Secret", "metadata": ["name": "bootstrap"],
            "data": ["value": .string(Base64.encode(value.encoded))],
        ]
        let settings = #"{"cluster": "edge", "distribution": "kubeadm", "sshAuthorizedKeys": ["old"]}"#
        var host = try TestHost(
            files: ["/var/lib/corbel/settings.json": settings],
            commands: RecordedCommands(.exited(0), output: "root:key:"), responses: { _ in HTTPResponse(secret) })
        host.hasOwner = true
        var controller = AccessController(executor: host.executor)
        for _ in 0..<2 { try await controller.reconcile() }
        let actions = [AccessPlan.inventory, StageAction.revokeKeys(of: "root", except: [])]
        let expected = actions.map { "sh " + $0.arguments.joined(separator: " ") }
        #expect(host.commands.lines == expected)
        #expect(try await host.executor.settings.lastNode()?.administratorKeys == [])
    }

    @Test("A host follows the hub to its new URL only if the hub responds there", arguments: [200, 404])
    func followsHubURL(status: Int) async throws {
        let url = "https://new.example:7443"
        let host = try TestHost(files: TestHost.registeredFiles, responses: { _ in HTTPResponse(status: status) })
        let controller = HubURLController(
            configuration: host.configuration, hub: host.hub, files: host.files, logger: host.logger,
            shutdown: Signal())
        _ = try await controller.hub.register()
        controller.hub.session.change { $0.announcedURL = url }
        let hasFailed = (try? await controller.reconcile()) == nil
        #expect(host.httpClient.calls.map(\.url).allSatisfy { $0.hasPrefix(url) })
        let next = try await host.configuration.withAssignedHub(files: host.files, logger: host.logger)
        #expect(next.hubURL == (status == 200 ? url : host.configuration.hubURL))
        #expect(controller.shutdown.isSent == (status == 200) && hasFailed == (status != 200))
    }

    @Test("A host saves the key that the hub has announced, and requests the announcement once")
    func followsHubKeys() async throws {
        let old = Signer()
        let new = try Signer().verifier
        let announcement = try KeyAnnouncement(cas: [], retired: [], revisionKey: new, signedBy: old)
        let response: JSONValue = ["announcements": .array([announcement.json])]
        let host = try TestHost(files: TestHost.registeredFiles, responses: { _ in HTTPResponse(response) })
        let identity = HostIdentityStore(directory: host.configuration.dataDirectory, files: host.files)
        try await identity.save(revisionKey: old.verifier)
        var controller = HubKeysController(hub: host.hub)
        controller.hub.session.change { $0.keyAnnouncements = KeyAnnouncement.digest(of: [announcement]) }
        for _ in 0..<2 { try await controller.reconcile() }
        #expect(try await identity.revisionKey() == new)
        #expect(host.httpClient.calls.count == 1)
    }
}
