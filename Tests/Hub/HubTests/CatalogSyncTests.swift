import APIServer
import CorbelAPI
import Effects
import EffectsLinux
import Packs
import Registry
import ResourceClient
import TestSupport
import Testing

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
            let importer = RegistryImporter(store: store, commands: SubprocessRunner(), time: clock) { _ in http }
            let sync = CatalogSync(client: client, importer: importer, time: clock, logger: quiet)
            var due: [String: Duration] = [:]
            for (seconds, requests) in [(0, 1), (3000, 1), (600, 2)] {
                clock.pass(.seconds(seconds))
                try await sync.pass(&due)
                #expect(http.calls.count == requests)
            }
            var synced = PackRegistry(try await client.get(key))
            #expect(synced.isTrue(.ready) && synced.packCount == 1 && synced.lastSyncTime != nil)

            synced.annotations["corbel.dev/sync-requested"] = "now"
            _ = try await client.update(synced, by: "test")
            for _ in 1...2 { try await sync.pass(&due) }
            #expect(http.calls.count == 3)

            synced = PackRegistry(try await client.get(key))
            synced.url = "https://charts.example/private"
            _ = try await client.update(synced, by: "test")
            try await sync.pass(&due)
            let failed = PackRegistry(try await client.get(key))
            #expect(failed.catalog == nil && failed.condition(.ready)?.message.contains("spec.secretName") == true)
        }
    }
}
