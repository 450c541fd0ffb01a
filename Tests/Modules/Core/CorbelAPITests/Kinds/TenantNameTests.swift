import CorbelAPI
import Testing

@Suite("The names of tenants")
struct TenantNameTests {
    @Test(
        "A namespace names its tenant and its project",
        arguments: [
            ("berlin", "default", "berlin", true), ("a-b--berlin", "a-b", "berlin", true),
            ("acme--a--b", "acme", "a--b", true), ("acme---a", "acme", "-a", true),
            ("system", "default", "system", true),
            ("acme--system", "acme", "system", false), ("corbel-system", "default", "corbel-system", false),
            ("kube-system", "default", "kube-system", false), ("..", "default", "..", false),
        ])
    func splitsNamespace(namespace: String, tenant: String, name: String, isProject: Bool) {
        #expect(TenantName(ofProject: namespace) == TenantName(tenant) && TenantName.shortName(namespace) == name)
        #expect(TenantName(tenant).namespace(ofProject: name) == namespace)
        #expect(TenantName.isProject(namespace) == isProject)
    }

    @Test(
        "A user names its tenant",
        arguments: [
            ("ada", "default"), ("acme--ada", "default"), ("corbel:admin", "default"),
            ("corbel:tenant:acme:ada", "acme"), ("corbel:tenant:acme:corbel:tenant:globex:ada", "acme"),
            ("corbel:host:acme--berlin:h1", "acme"), ("corbel:host:berlin:a--b", "default"),
        ])
    func splitsUser(user: String, tenant: String) { #expect(TenantName(ofUser: user) == TenantName(tenant)) }
}
