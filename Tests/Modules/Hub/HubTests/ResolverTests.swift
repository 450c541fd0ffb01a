import APIServer
import CorbelAPI
import Effects
import EffectsLinux
import Helm
import HostRegistration
import Packs
import Provisioning
import Registry
import ResourceStore
import Revisions
import TestSupport
import Testing
import Workers

@testable import Hub

@Suite("Resolving the clusters of a fleet", .timeLimit(.minutes(1)))
struct ResolverTests {
    private let clock = ManualClock()

    private func input(_ name: String, in project: String = "default") -> ResolutionInput {
        ResolutionInput(
            cluster: EdgeCluster(namespace: project, name: name), profiles: [], packs: [],
            running: ClusterRevision(namespace: project, name: name))
    }

    private func resolver(in directory: String) -> HubResolver {
        let client = APIServer.inMemory(clock: clock, random: CountedRandom()).client(as: HubServer.systemUser)
        let store = Registry(directory: directory, files: LinuxFiles(), time: clock, random: SystemRandom())
        let unused = StatusError(.internalError, "this test has no network")
        let peers = HubPeers(client: client, time: clock, random: SystemRandom(), logger: quiet) { _, _ in
            throw unused
        }
        return HubResolver(
            client: client, registry: store,
            importer: RegistryImporter(store: store, workers: .inProcess, time: clock) { _ in throw unused },
            helm: .installed, workers: .inProcess, secret: [],
            dryRuns: SiteDryRuns(SiteMessenger(sessions: HostSessions(time: clock), peers: peers, time: clock)),
            providers: ProviderAccess(time: clock) { _, _ in throw unused }, time: clock)
    }

    @Test("After a start, a large fleet is resolved at a steady pace, but a changed cluster at once")
    func defersAfterStart() async throws {
        try await ScratchDirectory.with { directory in
            let background = BackgroundResolver(resolver(in: directory), time: clock)
            let inputs = (0..<BackgroundResolver.startLimit + 3).map { input("shop-\($0)") }
            for input in inputs { _ = background.resolve(input) }
            await withThrowingTaskGroup { group in
                group.addTask { try await background.run() }
                var wakes = background.wakes.makeAsyncIterator()
                for _ in 0..<BackgroundResolver.startLimit { _ = await wakes.next() }
                var changed = inputs[202]
                changed.cluster.labels = ["region": "north"]
                _ = background.resolve(changed)
                #expect(await wakes.next()?.name == "shop-202")
                await clock.advance(by: BackgroundResolver.startPeriod, withSleepers: 3)
                #expect(await wakes.next()?.name == "shop-200")
                #expect(background.resolve(inputs[201]) == .pending([]))
                await clock.advance(by: BackgroundResolver.deferredInterval, withSleepers: 3)
                #expect(await wakes.next()?.name == "shop-201")
                group.cancelAll()
            }
        }
    }

    @Test("A recorded outcome serves the same input and release, and has no secret values")
    func recordsOutcomes() async throws {
        try await ScratchDirectory.with { directory in
            let store = MemoryStore()
            let resolver = resolver(in: directory)
            let records = ResolutionRecords(store: store, resolver: resolver, release: "1")
            var resolved = ResolvedRevision(spec: ["clusterName": "shop"])
            resolved.layerSecrets = ["till": ["generated-1": "password"]]
            let outcome = HubResolver.Outcome(resolution: .resolved(resolved))
            var input = input("shop")
            try await records.save(outcome, of: input)
            #expect(try await store.count("/") == 0, "the value is not stored yet")
            input.secrets = [Secret(namespace: "default", name: ObjectName.layerSecret("till", of: "shop"))]
            input.secrets[0].encodedData = ["generated-1": Base64.encode(Array("password".utf8)), "old": ""]
            try await records.save(outcome, of: input)
            let text = String(repairing: try await store.list("/").entries.flatMap(\.value))
            #expect(text.contains("generated-1") && !text.contains("password"))
            #expect(
                try await ResolutionRecords(store: store, resolver: resolver, release: "2").outcome(of: input) == nil)
            var changed = input
            changed.cluster.labels = ["region": "north"]
            #expect(try await records.outcome(of: changed) == nil)
            // The input has no profiles, so resolving it would fail.
            let background = BackgroundResolver(resolver, records: records, time: clock)
            _ = background.resolve(input)
            try await withThrowingTaskGroup { group in
                group.addTask { try await background.run() }
                for await _ in background.wakes { break }
                #expect(background.resolve(input) == outcome.resolution)
                background.forget(input.cluster.key)
                await clock.advance(by: .seconds(15), withSleepers: 3)
                try await until { try await store.count("/") == 0 }
                group.cancelAll()
            }
        }
    }

    @Test("What two clusters have requested is expected of the next one, but not in another project")
    func expectsCommonRequests() {
        let common = CommonRequests()
        let shared = ResolutionRequest.kubernetesImageDigest(reference: "kubernetes:1.34")
        for _ in 0..<2 { common.record([shared, .certificate("a")], of: input("a")) }
        #expect(common.expected(for: input("b")).isEmpty)
        common.record([shared, .certificate("b")], of: input("b"))
        common.record([shared, .certificate("b")], of: input("c"))
        #expect(common.expected(for: input("d")) == [shared])
        #expect(common.expected(for: input("d", in: "other")).isEmpty)
    }
}
