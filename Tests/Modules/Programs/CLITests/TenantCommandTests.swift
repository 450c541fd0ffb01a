import CorbelAPI
import ResourceClient
import Testing

@Suite("corbel tenant and corbel project", .timeLimit(.minutes(1)))
struct TenantCommandTests {
    @Test("A tenant is created with a project, limited, listed and deleted")
    func managesTenantAndProjects() async throws {
        try await TestHub.run { hub in
            let created = try await hub.corbel("tenant", "create", "acme", "--projects", "1", "--hosts", "5")
            #expect(created.code == 0, "\(created)")
            let tenants = try await hub.corbel("tenant", "list").results.split(separator: "\n")
            #expect(tenants[1].split(separator: " ").joined(separator: " ") == "acme <none> 1/1 0 0/5 0 0 0 B 0")
            let refused = try await hub.corbel("project", "create", "berlin", "--tenant", "acme")
            #expect(refused.code == 1 && refused.progress.contains("its limit of projects (1)"), "\(refused)")
            #expect(try await hub.corbel("tenant", "set-limits", "acme", "--projects", "none").code == 0)
            let tenant = try await hub.client.find(Tenant.self, name: "acme")
            #expect(tenant?.spec == ["limits": ["hosts": 5]])
            #expect(try await hub.corbel("project", "create", "berlin", "--tenant", "acme").code == 0)
            #expect(try await hub.corbel("project", "delete", "acme--default").code == 0)
            let projects = try await hub.corbel("project", "list").results.split(separator: "\n").dropFirst()
            #expect(projects.map { String($0.split(separator: " ")[2]) } == ["acme--berlin", "default"])
            let deleted = try await hub.corbel("tenant", "delete", "acme")
            #expect(deleted.results == "tenant.corbel.dev/acme deleted\n", "\(deleted)")
            #expect(try await hub.corbel("tenant", "create", "a--b").progress.contains("single '-'"))
        }
    }
}
