import CorbelAPI
import Reports
import Testing

@Suite("What a revoked host has had")
struct HostExposureTests {
    @Test(
        "A control-plane host has had the site's Secrets, and a worker only the user data",
        arguments: [("a", ["  bucket (also used by north)", "  users"]), ("worker", ["  users"])])
    func namesSecrets(name: String, expected: [String]) {
        var own = EdgeCluster(namespace: "default", name: "shop")
        own.spec = [
            "pools": [["name": "main", "role": "control-plane", "hosts": ["a"]]], "userDataFrom": ["name": "users"],
            "variablesFrom": [["name": "bucket"]],
        ]
        var other = EdgeCluster(namespace: "default", name: "north")
        other.spec = ["variablesFrom": [["name": "bucket"], ["name": "unrelated"]]]
        var host = EdgeHost(namespace: "default", name: name)
        host.consumerCluster = "shop"
        let advice = HostExposure(of: host, among: [own, other]).advice
        #expect(advice.filter { $0.hasPrefix(" ") } == expected)
        #expect(advice.last?.contains("rotate-ca shop") == (name == "a"))
    }
}
