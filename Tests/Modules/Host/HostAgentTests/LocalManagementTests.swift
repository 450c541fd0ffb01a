import Bundles
import Components
import CorbelAPI
import Effects
import EffectsLinux
import HostStorage
import HubSync
import LocalUI
import PKI
import Registry
import TestSupport
import Testing

@testable import LocalHubs

struct LocalManagementTests {
    private func start(_ host: TestHost) -> LocalManagement {
        LocalManagement(host.configuration, effects: host.effects, logger: host.logger)
    }

    @Test(arguments: [false, true]) func theHubUsesEtcdOnlyAfterTheMigration(succeeds: Bool) async throws {
        let unit = "/run/corbel/corbel-hub.env"
        let host = try TestHost(
            files: ["/var/lib/corbel/local/placement.json": #"{"role": "migrating"}"#, unit: "OPTIONS="],
            commands: RecordedCommands(.exited(succeeds ? 0 : 1)))
        let local = start(host)
        try? await local.follower.advance()
        #expect(host.commands.lines.count == 1)
        #expect(local.status.role == (succeeds ? HubPlacement.Role.voter : .migrating))
        let usesEtcd: Bool? = succeeds ? true : nil
        #expect(host.files.texts[unit]?.contains("--store=") == usesEtcd)
        #expect(host.files.texts["/run/corbel/corbel-hub-store.env"]?.contains("state=existing") == succeeds)
    }

    @Test(arguments: ["first", "voter"]) func aFormerHubStopsButAStandbyHubDoesNot(role: String) async throws {
        let unit = "/run/corbel/corbel-hub.env"
        var host = try TestHost(files: ["/var/lib/corbel/local/placement.json": #"{"role": "\#(role)"}"#, unit: "a"])
        host.skippingTime = SkippingClock()
        try await StandbyHub(host.configuration, effects: host.effects, logger: host.logger).stopFormerHub()
        #expect((host.files.texts[unit] != nil) == (role == "first"))
    }

    @Test(arguments: [1, 3], [Slot.a, Slot.b])
    func aRollbackRestoresTheDataThatNoOtherHubShares(hubs: Int, committed: Slot) async throws {
        try await ScratchDirectory.with { directory in
            let (host, files) = (try TestHost(), LinuxFiles())
            var (configuration, effects) = (host.configuration, host.effects)
            configuration.dataDirectory = directory
            effects.files = files
            effects.commands = SubprocessRunner()
            var layout = LocalHubLayout(host: configuration)
            layout.runtime = directory
            let checkpoint = HubCheckpoint(hub: LocalHub(layout: layout, effects: effects))
            var placement = HubPlacement(role: .voter)
            placement.hubs = (1...hubs).map { "192.0.2.\($0)" }
            for path in [layout.hub, layout.storeData] { try await files.makeDirectory(path, mode: 0o700) }
            let (version, store) = (layout.hub + "/VERSION", layout.storeData + "/db")
            // The system on trial changes the data, and boots again.
            for content: UInt8 in [1, 2] {
                for path in [version, store] { try await files.writeDurably(path, [content], mode: 0o600) }
                let trial = try await checkpoint.reconcile(placement, booted: .b, isGood: false)
                #expect((trial == .closed) == (hubs == 1))
            }
            // A later fallback to the first slot restores nothing.
            for slot in [committed, Slot.a] {
                _ = try await checkpoint.reconcile(placement, booted: slot, isGood: true)
            }
            let found = try await files.read(version, limit: 1) + files.read(store, limit: 1)
            let expected: [UInt8] = committed == .b ? [2, 2] : hubs == 1 ? [1, 1] : [1, 2]
            #expect(found == expected)
        }
    }

    @Test(arguments: [1, 3], [1, 2])
    func anApplianceWithASharedStoreTriesABackupBeforeItsUpgrade(hubs: Int, clusters: Int) async throws {
        let pki = "/var/lib/corbel/local/hub/pki"
        let list: JSONValue = ["items": .array((1...clusters).map { EdgeCluster(name: "site-\($0)").json })]
        let host = try TestHost(
            files: ["\(pki)/ca.pem": "", "\(pki)/admin.pem": "", "\(pki)/admin.key": ""],
            commands: RecordedCommands(.exited(1)), responses: { _ in HTTPResponse(list) })
        let local = start(host)
        var placement = HubPlacement(role: .voter)
        placement.hubs = (1...hubs).map { "192.0.2.\($0)" }
        local.follower.state.change { state in
            state.placement = placement
            state.current = TestHost.address
        }
        // The upgrade to the first image is resumed, and that to the second is new.
        let good = "/var/lib/corbel/local/hub/backups/before-upgrade-aa.tar.age"
        try await host.files.writeDurably(good, Array("good".utf8), mode: 0o600)
        for digest in ["sha256:aa", "sha256:bb"] { try await local.backUp(beforeUpgradeTo: digest) }
        let attempts = host.commands.lines.filter { $0.contains("backup create") }
        let expected: [Bool] = hubs > 1 && clusters > 1 ? [true] : []
        #expect(attempts.map { $0.contains("/before-upgrade-bb.tar.age") } == expected)
        #expect(host.files.texts[good] == "good")
    }

    @Test(arguments: [([0, 1, 2, 400], []), ([0, 400], []), ([0, 31, 32, 400], [32, 400])] as [([Int], [Int])])
    func aBackupFromBeforeAnUpgradeOutlastsTheNextByAMonth(ages: [Int], expired: [Int]) {
        let now = ManualClock.start
        let backups = ages.map {
            FileEntry(
                name: "before-upgrade-\($0)", kind: .file, size: 1, mode: 0, modified: now + .seconds(-86_400 * $0))
        }
        let requested = FileEntry(name: "corbel-1", kind: .file, size: 1, mode: 0, modified: Timestamp(seconds: 0))
        #expect(HubArchive.expired(backups + [requested], at: now) == expired.map { "before-upgrade-\($0)" })
    }

    @Test func anImpostorGetsNoTokenAndChangesNothing() async throws {
        let ca = try CertificateAuthority.selfSigned(commonName: "a", now: ManualClock.start, random: SystemRandom())
        let offer: JSONValue = ["ca": .string(ca.certificate.text), "time": .string(ManualClock.start.rfc3339)]
        let host = try TestHost(responses: { _ in HTTPResponse(offer) })
        let other = PairingCode(ofKey: String(repeating: "a", count: 64))
        let code = LinkCode(address: "192.0.2.1", token: RegistrationSecret(from: SystemRandom()), fingerprint: other)
        #expect(try LinkCode(" \(code.text.uppercased())\n").fingerprint == other)
        await #expect(throws: StatusError.self) { try await start(host).link(code: code.text) }
        #expect(host.httpClient.calls.map(\.method) == ["GET"])
        #expect(host.files.texts.isEmpty)
    }

    @Test(arguments: [StatusError.Reason.unauthorized, .conflict])
    func theReasonTellsWhetherACodeIsUsed(reason: StatusError.Reason) async throws {
        let ca = try CertificateAuthority.selfSigned(commonName: "a", now: ManualClock.start, random: SystemRandom())
        let offer: JSONValue = ["ca": .string(ca.certificate.text), "time": .string(ManualClock.start.rfc3339)]
        let refusal = StatusError(reason, "in any words").json
        let host = try TestHost(
            files: ["/etc/corbel/hub-ca.pem": ""],
            responses: { $0.method == "GET" ? HTTPResponse(offer) : HTTPResponse(refusal, status: reason.code) })
        let own = PairingCode(ofKey: try CertificateInfo(pem: ca.certificate).fingerprint)
        let code = LinkCode(address: "192.0.2.1", token: RegistrationSecret(from: SystemRandom()), fingerprint: own)
        let error = await #expect(throws: StatusError.self) { try await start(host).link(code: code.text) }
        let expected = reason == .unauthorized ? "code: is used" : "in any words"
        #expect(error?.message.contains(expected) == true)
    }

    @Test(arguments: [false, true]) func anUploadResumesAndNeedsATrustedKey(isTrusted: Bool) async throws {
        let signer = Signer()
        let files = MemoryFiles(["/data/trusted-keys/a.pem": try (isTrusted ? signer : Signer()).verifier.pem.text])
        let registry = Registry(directory: "/registry", files: files, time: ManualClock(), random: SystemRandom())
        let mirror = ImageMirror(store: registry, project: "default")
        try await BundleWriter(mirror: mirror, files: files, signer: signer, time: ManualClock())
            .write(BundleContents(packs: [], profiles: [], platforms: []), images: [], since: nil, to: "/data/1.tar")
        let bytes = try await files.read("/data/1.tar", limit: 1 << 20)
        let (inbox, size) = (BundleInbox(dataDirectory: "/data", files: files), Int64(bytes.count))
        for _ in 1...2 {
            #expect(try await inbox.append(UploadChunk(Array(bytes[..<700]), at: 0, of: "1", size: size)) == 700)
        }
        #expect(try await inbox.append(UploadChunk([], at: 0, of: "other", size: size)) == 0)
        let end = try? await inbox.append(UploadChunk(Array(bytes[700...]), at: 700, of: "1", size: size))
        #expect((end == size) == isTrusted)
        let kept = files.texts.keys.filter { $0.hasPrefix(inbox.directory + "/") }
        #expect(kept == (isTrusted ? [inbox.bundle] : []))
    }

    @Test func sensitiveValuesStayOutOfTheCluster() throws {
        var profile = ClusterProfile(namespace: "default", name: "shop")
        profile.spec = ["version": "1.0.0", "variables": [["name": "pin", "sensitive": true], ["name": "city"]]]
        var cluster = EdgeCluster(namespace: "default", name: "shop")
        cluster.spec = ["profiles": [["name": "shop", "version": "1.0.0"]], "pools": [["name": "main"]]]
        let definition = try ClusterDefinition(["cluster": cluster.json], profiles: [profile])
        var choices = ClusterDefinition.Choices()
        choices.hosts = ["main": ["a"]]
        choices.variables = ["pin": "1234", "city": "Oslo"]
        let objects = try definition.objects(with: choices, on: "a")
        #expect(objects.first?["stringData"]?.stringMap == ["pin": "1234"])
        #expect(objects.last?["spec", "variables"]?.stringMap == ["city": "Oslo"])
        #expect(throws: StatusError.self) { try definition.objects(with: choices, on: "b") }
    }

    @Test func aFailedCommandShowsOnlyItsErrors() async throws {
        let output = """
            rendering
            {"hint":"repeat the command","message":"shop is invalid"}
            {"hint":"","message":"a is immutable"}
            stopped before standard input
            """
        let host = try TestHost(commands: RecordedCommands(.exited(1), errorOutput: output))
        let hub = LocalHub(layout: LocalHubLayout(host: host.configuration), effects: host.effects)
        let error = await #expect(throws: StatusError.self) { try await hub.corbel(["bundle"]) }
        #expect(error?.message == "shop is invalid; a is immutable")
    }
}
