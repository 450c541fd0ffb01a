import APIServer
import CorbelAPI
import Effects
import EffectsLinux
import Packs
import Registry
import ResourceClient
import TestSupport
import Testing
import Workers

@testable import Hub

@Suite("Catalogues of pack registries", .timeLimit(.minutes(1)))
struct CatalogSyncTests {
    @Test("A registry is synced when it is due and when it changes, and its status says why a sync failed")
    func syncsWhenDue() async throws {
        let clock = ManualClock()
        let client = APIServer.inMemory(clock: clock, random: CountedRandom()).client(as: HubServer.systemUser)
        let http = ScriptedHTTPClient { request in
            let index = "entries: {web: [{version: 1.0.0, urls: [web.tgz]}]}"
            return HTTPResponse(status: request.url.contains("private") ? 401 : 200, body: Array(index.utf8))
        }
        _ = try await client.create(Namespace(name: "default"), by: "test")
        var registry = PackRegistry(namespace: "default", name: "ours")
        registry.url = "https://charts.example"
        let key = try await client.create(registry, by: "test").key
        try await ScratchDirectory.with { directory in
            let store = Registry(directory: directory, files: LinuxFiles(), time: clock, random: SystemRandom())
            let importer = RegistryImporter(store: store, workers: .inProcess, time: clock) { _ in http }
            let sync = CatalogSync(client: client, importer: importer, time: clock, logger: quiet)
            func pass() async throws {
                try await withThrowingDiscardingTaskGroup { try await sync.startSyncs(in: &$0) }
            }
            for (seconds, requests) in [(0, 1), (3000, 1), (600, 2)] {
                clock.pass(.seconds(seconds))
                try await pass()
                #expect(http.calls.count == requests)
            }
            var synced = PackRegistry(try await client.get(key))
            #expect(synced.isTrue(.ready) && synced.packCount == 1 && synced.lastSyncTime != nil)

            synced.annotations["corbel.dev/sync-requested"] = "now"
            _ = try await client.update(synced, by: "test")
            for _ in 1...2 { try await pass() }
            #expect(http.calls.count == 3)

            synced = PackRegistry(try await client.get(key))
            synced.url = "https://charts.example/private"
            _ = try await client.update(synced, by: "test")
            try await pass()
            let failed = PackRegistry(try await client.get(key))
            #expect(failed.catalog == nil && failed.condition(.ready)?.message.contains("spec.secretName") == true)
        }
    }

    @Test("A registry whose status cannot be stored keeps no other from being synced")
    func isolatesErrors() async throws {
        struct NoRoom: AdmissionPlugin {
            let kinds: Set<GroupKind>? = [PackRegistry.groupKind]

            func admit(_ request: AdmissionRequest) throws -> Unstructured {
                if request.old?.name == "a" { throw StatusError(.requestEntityTooLarge, "too large") }
                return request.object
            }
        }
        let clock = ManualClock()
        let server = APIServer.inMemory(plugins: [NoRoom()], clock: clock, random: CountedRandom())
        let client = server.client(as: HubServer.systemUser)
        _ = try await client.create(Namespace(name: "default"), by: "test")
        for name in ["a", "b"] {
            var registry = PackRegistry(namespace: "default", name: name)
            registry.url = "https://charts.example"
            _ = try await client.create(registry, by: "test")
        }
        let store = Registry(directory: "/nonexistent", files: LinuxFiles(), time: clock, random: SystemRandom())
        let importer = RegistryImporter(store: store, workers: .inProcess, time: clock) { _ in
            throw EffectError(.ioError, "unexpected")
        }
        let sync = CatalogSync(client: client, importer: importer, time: clock, logger: quiet)
        try await withThrowingDiscardingTaskGroup { try await sync.startSyncs(in: &$0) }
        let other = try await client.find(PackRegistry.self, namespace: "default", name: "b")
        #expect(other?.condition(.ready)?.message.contains("unexpected") == true)
    }
}
