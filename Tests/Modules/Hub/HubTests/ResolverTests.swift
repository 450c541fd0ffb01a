import APIServer
import CorbelAPI
import Effects
import EffectsLinux
import Helm
import HostRegistration
import Packs
import Provisioning
import Registry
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
                await clock.advance(by: BackgroundResolver.startPeriod, withSleepers: 2)
                #expect(await wakes.next()?.name == "shop-200")
                #expect(background.resolve(inputs[201]) == .pending([]))
                await clock.advance(by: BackgroundResolver.deferredInterval, withSleepers: 2)
                #expect(await wakes.next()?.name == "shop-201")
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
