import CorbelAPI
import Profiles
import Reports
import Revisions
import Testing

@Suite("Secret values")
struct SecretValueTests {
    private static func encoded(_ text: String) -> String { Base64.encode(Array(text.utf8)) }

    /// Returns the objects of the last layer as a site applies them.
    private func filled(_ resolved: ResolvedRevision) -> [JSONValue] {
        let layer = ClusterRevision(json: ["spec": resolved.spec]).layers.last
        #expect(layer?.secretKeys == resolved.layerSecrets["web"]?.keys.sorted())
        return (layer?.manifests ?? []).map {
            SecretPlaceholder.filling($0.json, with: resolved.layerSecrets["web"] ?? [:])
        }
    }

    /// Returns a stack in which the entries of an earlier resolution are stored.
    private func storing(_ resolved: ResolvedRevision, in fixture: StackFixture) -> StackFixture {
        var secret = Secret(namespace: "site", name: ObjectName.layerSecret("web", of: "berlin"))
        secret.encodedData = (resolved.layerSecrets["web"] ?? [:]).mapValues(Self.encoded)
        return fixture.with { $0.secrets.append(secret) }
    }

    private func sensitive(_ objects: @escaping @Sendable (String) -> String) -> StackFixture {
        StackFixture.chart(values: "charts: {till: {password: '{{ .corbel.var.pw }}'}}") {
            objects($0.values["password"]?.stringValue ?? "")
        }.with {
            $0.addOnVariables = "[{name: pw, sensitive: true}]"
            $0.cluster["spec", "variablesFrom"] = [["name": "s"]]
            var secret = Secret(name: "s")
            secret.json["stringData"] = ["pw": "hunter2"]
            $0.secrets = [secret]
        }
    }

    @Test("The copy of its data that an exported Secret has in an annotation is dropped")
    func dropsLastApplied() throws {
        let metadata = "{name: s, annotations: {kubectl.kubernetes.io/last-applied-configuration: hunter2}}"
        let fixture = StackFixture().with {
            $0.manifest = "{apiVersion: v1, kind: Secret, metadata: \(metadata), stringData: {p: hunter2}}"
        }
        #expect(try !#require(fixture.revision).json.encodedText.contains("hunter2"))
    }

    @Test("The data of a Secret is in no revision and no plan, which names the key that changes")
    func concealsSecrets() throws {
        func fixture(_ password: String) -> StackFixture {
            .chart(values: "charts: {till: {password: \(password)}}") {
                let data = Self.encoded("password = \($0.values["password"]?.encodedText ?? "")")
                return StackFixture.object("v1", "Secret", "s", "data: {config: '\(data)'}")
            }
        }
        let (old, new) = try (#require(fixture("hunter2").revision), #require(fixture("hunter3").revision))
        let plan = UpdatePlan(from: old, to: new, hosts: [], pools: [])
        #expect(plan.text.contains("+   config: (sensitive, changed)"))
        #expect(plan.text.contains("charts.till.password: (sensitive) -> (sensitive)"))
        let data = Self.encoded(#"password = "hunter3""#)
        for text in [plan.text, plan.record.json.encodedText, new.json.encodedText] {
            #expect(!text.contains("hunter") && !text.contains(data))
        }
        #expect(filled(try #require(fixture("hunter3").resolved)).first?["data", "config"] == .string(data))
    }

    @Test("What is derived from a sensitive variable is concealed", arguments: [true, false])
    func concealsDerivedValues(acceptsAnyLength: Bool) throws {
        let fixture = sensitive { password in
            guard acceptsAnyLength || password.count == 7 else { return "Error: the length is wrong" }
            let derived = String(password.reversed())
            return StackFixture.object("v1", "ConfigMap", "c", "data: {a: '\(derived)', b: plain}")
        }.with {
            $0.manifest = StackFixture.object("v1", "ConfigMap", "m", "data: {a: '{{ .corbel.var.pw | upper }}'}")
        }
        let resolved = try #require(fixture.resolved, "\(fixture.problems)")
        let text = resolved.spec.encodedText.lowercased()
        #expect(!text.contains("hunter2") && !text.contains("2retnuh") && text.contains("plain"))
        let expected: [JSONValue?] = ["2retnuh", "HUNTER2"]
        #expect(filled(resolved).prefix(2).map { $0["data", "a"] } == expected)
    }

    @Test(
        "No problem shows a sensitive value",
        arguments: [
            "Error: PW is too short", StackFixture.object("v1", "X", "PW"),
            StackFixture.object("v1", "X", "x", "a: {PW: 1}"),
        ])
    func masksProblems(objects: String) {
        let problems = sensitive { objects.replacing("PW", with: $0) }.problems
        #expect(!problems.isEmpty && !problems.contains { $0.contains("hunter2") }, "\(problems)")
    }

    @Test(
        "Output that has no counterpart without the secret is refused, in whatever encoding",
        arguments: [
            ("data: {a: PW}", "Error: not a key"), ("data: {a: PW}", ""), ("data: {a: PW}", "data: {}"),
            ("data: {PW: a}", "data: {}"), ("args: [a, PW]", "args: [a]"), ("Error: PW", "data: {}"),
            ("Error: bad PW", "Error: bad PW"),
        ])
    func failsClosed(own: String, other: String) {
        let problems = sensitive { password in
            let text = (password.hasPrefix("hun") ? own : other).replacing("PW", with: String(password.reversed()))
            return text.isEmpty || text.hasPrefix("Error") ? text : StackFixture.object("v1", "ConfigMap", "c", text)
        }.problems
        // The second is the altered value, from which the real one follows.
        #expect(
            !problems.isEmpty && !problems.contains { $0.contains("2retnuh") || $0.contains("3sfuovi") }, "\(problems)")
    }

    @Test("An error that does not depend on the secret is shown, and a secret's length is not")
    func showsOnlyWhatIsIndependent() throws {
        #expect(sensitive { _ in "Error: host is required" }.problems.contains { $0.contains("host is required") })
        let fixture = sensitive { StackFixture.object("v1", "ConfigMap", "c", "data: {a: length-\($0.count)}") }
        #expect(try #require(fixture.resolved).spec.encodedText.contains("length-") == false)
    }

    @Test(
        "A layer is marked, with a warning, if a sensitive value is outside its Secrets, unless as a checksum",
        arguments: [
            ("Secret", "stringData: {a: PW}", false), ("ConfigMap", "data: {a: PW}", true),
            ("X", "spec: {template: {metadata: {annotations: {checksum/secret: SUM}}}}", false),
            ("X", "spec: {template: {metadata: {annotations: {checksum/secret: PW}}}}", true),
        ])
    func marksExposure(kind: String, fields: String, isExposed: Bool) throws {
        let fixture = sensitive { password in
            let sum = String(repeating: password == "hunter2" ? "a" : "b", count: 64)
            return StackFixture.object(
                "v1", kind, "c", fields.replacing("SUM", with: sum).replacing("PW", with: password))
        }
        let resolved = try #require(fixture.resolved, "\(fixture.problems)")
        #expect(fixture.revision?.layers.last?.exposesSensitiveValues == isExposed)
        let warning = resolved.warnings.first { $0.reason == .sensitiveValueOutsideSecret }
        #expect((warning?.message.contains("\(kind) c, ") == true) == isExposed)
        #expect(!JSONValue.array(filled(resolved)).encodedText.contains("aaaaaaaa"))
    }

    @Test("A random name does not carry a secret into the revision")
    func refusesSecretInGeneratedName() {
        let fixture = sensitive { "{apiVersion: v1, kind: Pod, metadata: {generateName: \($0)-}}" }
        #expect(fixture.resolved?.spec.encodedText.contains("hunter2") != true)
    }

    /// Returns a chart that generates a password and certificates, which name their run.
    private func generating(_ seed: String, host: String = "db", certificates: [String] = ["ca"]) -> StackFixture {
        .chart { request in
            let run = "\(seed)-\(request.run.prefix(7))-run"
            let entries = [("password", "pw-\(run)")] + certificates.map { ($0, "-----BEGIN \($0) \(run)") }
            let data = entries.map { "\($0.0): '\(Self.encoded($0.1))'" }.joined(separator: ", ")
            let copies = "url: 'u:pw-\(run)@\(host)', ca: '\(Self.encoded("-----BEGIN ca \(run)"))'"
            return StackFixture.object("v1", "Secret", "s", "data: {\(data)}") + ", "
                + StackFixture.object("v1", "ConfigMap", "c", "data: {\(copies)}")
        }
    }

    @Test("Generated values come from the cluster's own run, and stay while the rest changes")
    func keepsGeneratedValues() throws {
        let first = try #require(generating("a").resolved, "\(generating("a").problems)")
        #expect(filled(first)[1]["data", "url"] == "u:pw-a-cluster-run@db")
        #expect(!first.spec.encodedText.contains("-run"))
        #expect(generating("b").resolved?.spec == first.spec, "a plan has the digest of the revision")
        #expect(storing(first, in: generating("b")).resolved == first)
        let moved = filled(try #require(storing(first, in: generating("b", host: "other")).resolved))
        #expect(moved[1]["data", "url"] == "u:pw-a-cluster-run@other")
        #expect(moved[1]["data", "ca"] == filled(first)[0]["data", "ca"])
    }

    @Test("A salted hash stays until its password changes")
    func hashFollowsItsPassword() throws {
        func hashing(_ password: String, seed: String) -> StackFixture {
            .chart { request in
                let hash = request.omitsSalts ? password : "$2a$\(seed)-\(request.run.prefix(7))-\(password)"
                return StackFixture.object("v1", "Secret", "s", "stringData: {login: 'admin:\(hash)'}")
            }
        }
        let first = try #require(hashing("old", seed: "a").resolved)
        #expect(storing(first, in: hashing("old", seed: "b")).resolved == first)
        #expect(!first.warnings.contains { $0.message.contains("first content") })
        let next = try #require(storing(first, in: hashing("new", seed: "b")).resolved)
        #expect(filled(next)[0]["stringData", "login"] == "admin:$2a$b-cluster-new")
        #expect(next.spec != first.spec)
    }

    @Test("A file keeps its random lines while the other lines change")
    func fileFollowsItsValues() throws {
        func writing(_ lines: String, seed: String) -> StackFixture {
            .chart { request in
                let run = "\(seed)-\(request.run.prefix(7))-run"
                let file = Self.encoded("\(lines)\nkey = 1\(run)\nkey = 2\(run)\n")
                return StackFixture.object("v1", "Secret", "s", "data: {file: '\(file)', copy: '\(file)'}")
            }
        }
        let first = try #require(writing("port = 1", seed: "a").resolved)
        #expect(storing(first, in: writing("port = 1", seed: "b")).resolved == first)
        let next = try #require(storing(first, in: writing("port = 2\ntls = on", seed: "b")).resolved)
        let file = JSONValue.string(Self.encoded("port = 2\ntls = on\nkey = 1a-cluster-run\nkey = 2a-cluster-run\n"))
        #expect(filled(next)[0]["data"] == ["file": file, "copy": file])
    }

    @Test(
        "A line follows its values and keeps its random fields, or the plan says that it is kept",
        arguments: [
            ("host=old client=R", "host=new client=R", true), ("amqp://u:R@old/a", "amqp://u:R@new:5672/a", true),
            ("Server=old;Password=R;", "Password=R;Server=new", true), ("R", "R", true),
            (#"{"host":"old","id":"R"}"#, #"{"host":"new","id":"R"}"#, true), ("old-R", "new-R", false),
            ("a=1 id=old-R", "a=1 id=new-R", false), ("old:R", "new:R", false), ("R", "RR", false),
            ("id=R at=10:00:00", "id=R at=10:00:01", false),
        ])
    func lineFollowsItsValues(old: String, new: String, follows: Bool) throws {
        func writing(_ line: String, own: String) -> StackFixture {
            .chart(values: "charts: {till: {replicas: \(own)}}") { request in
                let letter = request.run.isEmpty ? "p" : request.run == "check" ? "q" : own
                let text = line.replacing("R", with: String(repeating: letter, count: 8))
                return StackFixture.object("v1", "Secret", "s", "data: {line: '\(Self.encoded(text))'}")
            }
        }
        let first = try #require(writing(old, own: "x").resolved)
        let running = writing(old, own: "x").revision
        #expect(storing(first, in: writing(old, own: "x")).with { $0.running = running }.resolved == first)
        let next = try #require(storing(first, in: writing(new, own: "z")).with { $0.running = running }.resolved)
        let expected = (follows ? new : old).replacing("R", with: "xxxxxxxx")
        #expect(filled(next)[0]["data", "line"] == .string(Self.encoded(expected)))
        #expect(next.warnings.contains { $0.reason == .generatedValue } == !follows)
        guard follows, old != new else { return }
        let followed = storing(first, in: writing(new, own: "z")).with { $0.running = running }.revision
        let last = try #require(
            storing(next, in: writing("a=1 b=RR", own: "y")).with { $0.running = followed }.resolved)
        #expect(filled(last)[0]["data", "line"] == filled(next)[0]["data", "line"], "it never returns to old values")
    }

    @Test("A new pack.generation replaces the passwords once")
    func regeneratesOnRequest() throws {
        let first = try #require(generating("a").resolved)
        let asked = storing(first, in: generating("b")).with { $0.addOnValues = "pack: {generation: 2}" }
        let next = try #require(asked.resolved, "\(asked.problems)")
        #expect(filled(next)[1]["data", "url"] == "u:pw-b-cluster-run@db")
        let later = storing(next, in: generating("c")).with { $0.addOnValues = asked.addOnValues }
        #expect(later.resolved == next)
    }

    @Test("A certificate that a chart adds replaces the others, since it needs their CA, but no password")
    func replacesCertificatesTogether() throws {
        let first = try #require(generating("a").resolved)
        let next = filled(try #require(storing(first, in: generating("b", certificates: ["ca", "tls"])).resolved))
        #expect(next[0]["data", "ca"] == .string(Self.encoded("-----BEGIN ca b-cluster-run")))
        #expect(next[0]["data", "tls"] == .string(Self.encoded("-----BEGIN tls b-cluster-run")))
        #expect(next[0]["data", "password"] == filled(first)[0]["data", "password"])
    }
}
