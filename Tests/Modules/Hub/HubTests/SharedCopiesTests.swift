import CorbelAPI
import Testing

@testable import Hub

@Suite("The copies of shared objects")
struct SharedCopiesTests {
    private func registry(_ name: String, in project: String, from: String? = nil, secret: Bool = false) -> Unstructured
    {
        var object = Unstructured(PackRegistry(namespace: project, name: name))
        object.spec = ["url": .string("https://\(from ?? project).example")]
        if secret { object.spec["secretName"] = "login" }
        if let from { object.annotations[Sharing.annotation] = from }
        return object
    }

    @Test("A project's own object hides a shared one; credentials and copies of copies are not shared")
    func selects() {
        let originals = [
            registry("both", in: "a"), registry("new", in: "a"), registry("private", in: "a", secret: true),
            registry("copy", in: "a", from: "z"),
        ]
        let changes = SharedCopies.changes(to: [registry("both", in: "b")], in: "b", from: "a", originals: originals)
        #expect(changes == [.create(registry("new", in: "b", from: "a"))])
    }

    @Test("A shared pack never stands for a version that the project has itself")
    func keepsOwnVersions() {
        let packs = [("b", "till-1"), ("a", "aaa")].map { project, name in
            var pack = Unstructured(Pack(namespace: project, name: name))
            pack.spec = ["name": "till", "version": "1"]
            return pack
        }
        #expect(SharedCopies.changes(to: [packs[0]], in: "b", from: "a", originals: [packs[1]]) == [])
    }

    @Test(
        "A template is not shared if it directs Secrets or approves updates",
        arguments: [
            ([:], 1), (["userDataFrom": ["name": "a"]], 0), (["update": ["approval": "Automatic"]], 0),
            (["infrastructure": ["provider": "Webhook", "credentialsFrom": ["name": "a"]]], 0),
            (["backup": ["s3": ["url": "https://a.example/b", "credentialsFrom": ["name": "a"]]]], 0),
            (["site": ["proxy": ["credentialsFrom": ["name": "a"]]]], 0),
            (["network": ["dynamicDNS": ["keyFrom": ["name": "a"]]]], 0), (["variablesFrom": [["name": "a"]]], 0),
        ] as [(JSONValue, Int)])
    func protectsSecrets(spec: JSONValue, count: Int) {
        var template = ClusterTemplate(namespace: "a", name: "shop")
        template.clusterSpec = spec
        #expect(SharedCopies.changes(to: [], in: "b", from: "a", originals: [Unstructured(template)]).count == count)
    }

    @Test("Without the sharing project, no copy is deleted", arguments: [nil, "other"])
    func detaches(source: String?) {
        let changes = SharedCopies.changes(
            to: [registry("x", in: "b", from: "a")], in: "b", from: source, originals: [])
        #expect(changes.count == 1 && changes == changes.map { .update($0.object) })
        #expect(changes.first?.object.sharedFrom == nil)
    }
}
