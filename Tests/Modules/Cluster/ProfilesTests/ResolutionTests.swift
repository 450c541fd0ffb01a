import CorbelAPI
import Profiles
import Revisions
import Testing
import YAML

@Suite("Resolving profiles to a revision")
struct ResolutionTests {
    private let fixture = StackFixture()

    @Test("A revision has the resolved stack in the order of installation")
    func resolvesStack() throws {
        let revision = try #require(fixture.revision, "\(fixture.problems)")
        #expect(revision.distribution == .kubeadm)
        #expect(revision.kubernetesVersion == "1.33.6")
        #expect(revision.osImage == "registry.example/ubuntu:1\(StackFixture.pin)")
        #expect(revision.layers.map(\.name) == ["os", "k8s", "cni", "csi", "web"])
        #expect(revision.layers.last?.values == ["image": "web:1", "replicas": 2])
        #expect(revision.layers.last?.valuesText == "replicas: 2\n")
        #expect(revision.layers.last?.manifests.map(\.name) == ["extra"])
        #expect(revision.profiles.map(\.name) == ["infra", "services"])
        #expect(fixture.resolved?.warnings.map(\.reason) == [.unreadValue, .unreadValue, .unreadValue])
        #expect(fixture.resolved == fixture.resolved)
    }

    @Test("The hashed content has exactly these fields, including empty lists")
    func pinsHashedFields() throws {
        var spec = try #require(fixture.resolved).spec
        #expect(spec["layers"]?.arrayValue?.count == 5 && spec["variables"]?.arrayValue?.count == 2)
        spec["layers"] = nil
        spec["variables"] = nil
        let image = JSONValue.string("registry.example/ubuntu:1\(StackFixture.pin)")
        let expected: JSONValue = [
            "clusterName": "berlin", "distribution": "kubeadm", "kubernetesVersion": "1.33.6",
            "os": ["pack": "edge-native-byoi", "version": "2.1.0", "image": image, "imageInputs": []],
            "profiles": [
                ["name": "infra", "version": "1.0.0", "type": "infra"],
                ["name": "services", "version": "2.0.0", "type": "add-on"],
            ],
        ]
        #expect(spec == expected)
    }

    @Test("The caller's parser reads every text of profiles and packs")
    func usesInjectedParser() {
        let resolver = ProfileResolver { (text) throws(YAMLError) in
            let changed = text.replacing("web:1", with: "web:2").replacing("replicas: 2", with: "replicas: 3")
            return try MacroTemplate(parsing: changed)
        }
        guard case .resolved(let resolved) = resolver.resolve(fixture.input) else {
            Issue.record("the profiles are rejected")
            return
        }
        #expect(resolved.spec["layers"]?.arrayValue?.last?["valuesTree"] == ["image": "web:2", "replicas": 3])
    }

    @Test("A revision omits the descriptions of a CustomResourceDefinition")
    func omitsSchemaDescriptions() throws {
        let text = String(repeating: "x", count: 1_490_000)
        let manifest = """
            apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata: {name: pools.example.com}
            spec: {versions: [{name: v1, schema: {openAPIV3Schema: {type: object, description: \(text)}}}]}
            """
        let revision = try #require(fixture.with { $0.manifest = manifest }.revision)
        let versions = revision.layers.last?.manifests.first?.spec["versions"]
        #expect(versions == [["name": "v1", "schema": ["openAPIV3Schema": ["type": "object"]]]])
    }

    @Test("Profiles that are too large for a revision are rejected, and the largest layers are named")
    func rejectsOversizedRevision() throws {
        // A revision has the values for hosts both as text and as a tree. Those of add-ons are in blobs.
        let text = "\ntext: " + String(repeating: "x", count: 745_000)
        let fixture = self.fixture.with { $0.osValues += text }
        let problem = try #require(fixture.errors.first)
        #expect(problem.reason == .revisionTooLarge && fixture.errors.count == 1)
        #expect(problem.description.contains("1480000 are allowed; the largest layers are os with 1490"))
        #expect(self.fixture.with { $0.osValues += text.dropLast(15_000) }.revision != nil)
        #expect(self.fixture.with { $0.addOnValues += text }.revision != nil)
    }

    @Test(
        "A macro without quotes has the type of its value, and one in quotes is a string",
        arguments: [
            ("{{ .corbel.var.num }}", 3), ("'{{ .corbel.var.num }}'", "3"), ("\"{{.corbel.var.num}}\"", "3"),
            ("{{ .spectro.var.num }}", 3), ("a-{{ .corbel.var.num }}-{{ .corbel.var.str }}", "a-3-x: y"),
            ("{{ .corbel.var.str }}", "x: y"),
            ("{{ .corbel.var.flag }}", true), ("[{{ .corbel.var.num }}, '{{ .corbel.var.flag }}']", [3, "true"]),
            ("{{ .corbel.pack.edge-k8s.tree }}", ["a": [1, "deep"]]), ("{{ .corbel.pack.edge-k8s.tree.a.1 }}", "deep"),
            ("{{ .corbel.pack.edge-k8s.indirect.a.0 }}", 1), ("{{ .corbel.pack.cni-calico.mtu }}", 1500),
            (
                "'{{ .corbel.system.cluster.name }}/{{ .corbel.system.cluster.namespace }}/{{ "
                    + ".corbel.system.cluster.uid }}'",
                "berlin/site/u-1"
            ),
            ("{{ .spectro.system.kubernetes.version }}", "1.33.6"), ("{{ .corbel.system.project.name }}", "site"),
            (
                "'{{ .corbel.system.clusterprofile.name }} {{ .corbel.system.clusterprofile.version }}'",
                "services 2.0.0"
            ),
            (
                "'{{ .corbel.system.clusterprofile.infra.name }} {{ .corbel.system.clusterprofile.infra.version }}'",
                "infra 1.0.0"
            ),
            ("'{{ $labels.pod }} {{ .Values.x }}'", "{{ $labels.pod }} {{ .Values.x }}"),
            ("1 # {{ .corbel.nonsense }}", 1), ("{'k-{{ .corbel.var.num }}': 1}", ["k-3": 1]),
        ] as [(String, JSONValue)])
    func expandsMacros(text: String, expected: JSONValue) throws {
        let fixture = fixture.with {
            $0.addOnVariables =
                "[{name: num, format: number, default: 3}, {name: str, default: 'x: y'}, {name: "
                + "flag, format: boolean, default: true}]"
            $0.addOnValues = "x: \(text)"
            $0.kubernetesValues = "tree: {a: [1, deep]}\nindirect: {{ .corbel.pack.edge-k8s.tree }}\ncluster: {}"
        }
        let revision = try #require(fixture.revision, "\(fixture.problems)")
        #expect(revision.layers.last?.values["x"] == expected)
    }

    @Test("The profile's values override the pack's: objects merge, lists are replaced, null removes")
    func mergesValues() throws {
        let fixture = fixture.with {
            $0.webPack = "a: {b: 1, c: 2}\nlist: [1, 2]\ngone: 1\nkept: 1"
            $0.addOnValues = "a: {c: 3}\nlist: [3]\ngone: null"
        }
        #expect(fixture.revision?.layers.last?.values == ["a": ["b": 1, "c": 3], "list": [3], "kept": 1])
    }

    @Test("Add-ons are ordered by priority, and then as they are listed")
    func ordersAddOns() throws {
        let fixture = fixture.with {
            $0.cluster["spec", "profiles"] = [
                ["name": "services", "version": "2.0.0"], ["name": "infra", "version": "1.0.0"],
                ["name": "more", "version": "1.0.0"],
            ]
            $0.extraProfiles = [
                """
                metadata: {name: more-1.0.0}
                spec:
                  profileName: more
                  type: add-on
                  version: 1.0.0
                  layers:
                  - {name: late, type: addon, installPriority: 5, manifests: [{name: a, content: ''}]}
                  - {name: early, type: addon, installPriority: -5, manifests: [{name: a, content: ''}]}
                """
            ]
        }
        #expect(
            fixture.revision?.layers.map(\.name) == ["os", "k8s", "cni", "csi", "early", "web", "late"],
            "\(fixture.problems)")
    }

    @Test(
        "A revision records the direct and indirect inputs of the image reference",
        arguments: [
            ("registry.example/a:1", "", []),
            ("{{ .corbel.pack.edge-native-byoi.reg }}/a:1", "reg: r", ["pack.edge-native-byoi.reg"]),
            ("{{ .corbel.var.registry }}/a:1", "", ["var.registry"]),
            ("{{ .corbel.pack.edge-k8s.reg }}/a:1", "", ["pack.edge-k8s.reg", "var.registry"]),
            (
                "{{ .corbel.pack.edge-native-byoi.reg }}/a:1", "reg: '{{ .corbel.pack.edge-k8s.reg }}'",
                ["pack.edge-k8s.reg", "pack.edge-native-byoi.reg", "var.registry"]
            ),
            ("r/{{ .corbel.system.kubernetes.version }}", "", ["system.kubernetes.version"]),
        ])
    func recordsImageInputs(uri: String, more: String, inputs: [String]) throws {
        let fixture = fixture.with {
            $0.osValues = "options: {system: {osName: ubuntu, uri: \"\(uri)\(StackFixture.pin)\"}}\n\(more)"
            $0.kubernetesValues = "reg: '{{ .corbel.var.registry }}'\nother: 1"
        }
        #expect(try #require(fixture.revision, "\(fixture.problems)").imageInputs == inputs)
    }

    @Test("A variable that reaches the image's reference through two packs causes a repave, and no other does")
    func transitiveInputRepaves() throws {
        func revision(_ digit: String, count: Int) throws -> ClusterRevision {
            let fixture = fixture.with {
                $0.osValues = """
                    options: {system: {osName: ubuntu, digest: '{{ .corbel.pack.edge-k8s.pack.digest }}',
                      uri: 'r/a:1@sha256:{{ .corbel.pack.edge-native-byoi.options.system.digest }}'}}
                    """
                $0.kubernetesValues = "pack: {digest: '{{ .corbel.var.registry }}', other: '{{ .corbel.var.count }}'}"
                $0.cluster["spec", "variables"] = [
                    "registry": .string(String(repeating: digit, count: 64)), "count": JSONValue(count),
                ]
            }
            return try #require(fixture.revision, "\(fixture.problems)")
        }
        let (before, moved, counted) = try (revision("1", count: 3), revision("2", count: 3), revision("1", count: 4))
        let changes = RevisionDiff(from: before, to: moved).changes
        #expect(changes.map(\.path) == ["options.system.digest", "options.system.uri", "pack.digest"])
        #expect(changes.allSatisfy { $0.impact == .repave && $0.ruleID == "system-uri" })
        #expect(RevisionDiff(from: before, to: counted).changes.map(\.impact) == [.noOp])
    }

    @Test("The first ARM64 image disturbs no host, and another one is a repave")
    func resolvesARM64Image() throws {
        func revision(_ digit: String?) throws -> ClusterRevision {
            let arm64 = digit.map { ", arm64Uri: 'r/os:arm@sha256:\(String(repeating: $0, count: 64))'" } ?? ""
            let fixture = fixture.with { $0.osValues = "options: {system: {uri: 'r/os:1\(StackFixture.pin)'\(arm64)}}" }
            return try #require(fixture.revision, "\(fixture.problems)")
        }
        let (plain, mixed, next) = (try revision(nil), try revision("1"), try revision("2"))
        #expect(plain.architectures == [.amd64] && mixed.architectures == [.amd64, .arm64])
        #expect(RevisionDiff(from: plain, to: mixed).hostImpact == .noOp)
        #expect(RevisionDiff(from: mixed, to: next).hostImpact == .repave)
    }

    @Test("A Kubernetes image is pinned, and only another digest upgrades hosts, without a repave")
    func resolvesKubernetesImage() throws {
        func revision(_ tag: String, _ digit: String) throws -> ClusterRevision {
            let fixture = fixture.with {
                $0.kubernetesValues = "options: {kubernetes: {uri: 'r/k8s:\(tag)'}}"
                $0.respond = { request in
                    request == .kubernetesImageDigest(reference: "r/k8s:\(tag)")
                        ? .text("sha256:" + String(repeating: digit, count: 64)) : .failure("unexpected")
                }
            }
            return try #require(fixture.revision, "\(fixture.problems)")
        }
        let first = try revision("a", "1")
        #expect(first.kubernetesImage == "r/k8s:a@sha256:" + String(repeating: "1", count: 64))
        #expect(RevisionDiff(from: first, to: try revision("a", "2")).changes.map(\.impact) == [.rollingUpgrade])
        #expect(RevisionDiff(from: first, to: try revision("b", "1")).changes.map(\.impact) == [.noOp])
    }

    @Test(
        "A Kubernetes image is refused if its tag is unknown, or if the system contains Kubernetes",
        arguments: [([], "unexpected"), (["1.33.6"], "contains Kubernetes itself")] as [([String], String)])
    func refusesKubernetesImage(contained: [String], message: String) {
        let problems = fixture.with {
            $0.kubernetesValues = "options: {kubernetes: {uri: 'r/k8s:1'}}"
            $0.kubernetesInSystem = contained
        }.problems
        #expect(problems.contains { $0.contains("options.kubernetes.uri") && $0.contains(message) }, "\(problems)")
    }

    @Test("A system without Kubernetes needs a Kubernetes image")
    func requiresKubernetesImage() {
        let problems = fixture.with { $0.kubernetesInSystem = [] }.problems
        #expect(problems.contains { $0.contains("options.kubernetes.uri") && $0.contains("contains no Kubernetes") })
    }

    @Test("A sensitive value stays in its Secret")
    func keepsSensitiveValueInSecret() throws {
        let fixture = fixture.with {
            $0.addOnVariables = "[{name: password, sensitive: true, required: true}]"
            $0.addOnValues = "url: 'u:{{ .corbel.var.password }}@h'"
            $0.cluster["spec", "variablesFrom"] = [["name": "other"], ["name": "site-secrets"]]
            var secret = Secret(namespace: "site", name: "site-secrets")
            secret.json["data"] = ["password": "aHVudGVyMg=="]
            $0.secrets = [secret]
        }
        let revision = try #require(fixture.revision, "\(fixture.problems)")
        #expect(revision.layers.last?.values["url"] == "u:{{ .corbel.secret.password }}@h")
        #expect(revision.variables.last?.secret == .init(name: "site-secrets", key: "password"))
        #expect(revision.variables.last?.value == nil)
        #expect(!revision.json.encodedText.contains("hunter2") && !revision.json.encodedText.contains("aHVudGVyMg"))
    }
}
