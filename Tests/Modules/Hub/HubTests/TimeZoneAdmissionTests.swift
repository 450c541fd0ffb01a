import APIServer
import CorbelAPI
import ResourceClient
import ResourceStore
import TestSupport
import Testing

@testable import Hub

@Suite("Time zones of maintenance windows")
struct TimeZoneAdmissionTests {
    private static let rule = "CET-1CEST,M3.5.0,M10.5.0/3"
    private static let database = [
        "/usr/share/zoneinfo/Europe/Berlin": "TZif2\nTZif2\n\(rule)\n", "/usr/share/zoneinfo/leapseconds": "#expires\n",
    ]

    private let store = MemoryStore()

    /// Returns a hub over the store whose machine has these files.
    private func hub(_ files: [String: String]) -> any ResourceClient {
        let plugins = [TimeZoneAdmission(files: MemoryFiles(files))]
        return APIServer.inMemory(plugins: plugins, store: store)
            .client(as: UserInfo(name: "ada", groups: [UserInfo.mastersGroup]))
    }

    private func cluster(_ update: JSONValue) -> EdgeCluster {
        var cluster = EdgeCluster.sample()
        cluster.spec["update"] = update
        return cluster
    }

    @Test("A cluster has the rule of its time zone, whatever a client writes")
    func setsRuleOfTimeZone() async throws {
        let hub = hub(Self.database)
        _ = try await hub.create(Namespace(name: "default"), by: "test")
        var cluster = cluster(["timeZone": "Europe/Berlin", "timeZoneRule": "UTC0"])
        cluster = try await hub.create(cluster, by: "test")
        #expect(cluster.spec["update", "timeZoneRule"] == .string(Self.rule))
        cluster.annotations["a"] = "b"
        cluster = try await self.hub([:]).update(cluster, by: "test")
        #expect(cluster.spec["update", "timeZoneRule"] == .string(Self.rule), "the package tzdata was removed")
        cluster.json["spec", "update", "timeZone"] = nil
        cluster = try await hub.update(cluster, by: "test")
        #expect(cluster.spec["update", "timeZoneRule"] == nil)
    }

    @Test(
        "A name without a rule is refused, and no other file is read",
        arguments: ["Europe/Munich", "leapseconds", "../zoneinfo/Europe/Berlin", "/Europe/Berlin", " "])
    func rejectsUnknownTimeZone(name: String) async throws {
        let hub = hub(Self.database)
        _ = try await hub.create(Namespace(name: "default"), by: "test")
        let error = await #expect(throws: StatusError.self) {
            _ = try await hub.create(cluster(["timeZone": .string(name)]), by: "test")
        }
        #expect(error?.causes.map(\.field) == ["spec.update.timeZone"])
        #expect(error?.message.contains("such as Europe/Berlin") == true, "\(error?.message ?? "")")
    }
}
