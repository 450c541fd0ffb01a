import CorbelAPI
import Profiles
import Revisions
import Testing
import YAML

@Suite("Values of layers")
struct ValuesTests {
    @Test(
        "Macros have functions, and may be folded",
        arguments: [
            ("{{ .corbel.var.a | upper | trunc -2 }}", "OP"),
            ("{{ lower .corbel.var.a | replace \"o\" \"|\" }}", "sh|p"),
            ("v{{ .spectro.system.kubernetes.version | substr 0 4 }}", "v1.33"),
            ("{{ .corbel.var.none | default 3 }}", 3), (#""{{ .corbel.pack.db.x | default \"a b\" }}""#, "a b"),
            ("{{ .spectro.system.cloud.region | upper | default `eu` }}", "eu"), ("{{ .spectro.macro.a }}", "Shop"),
            ("{{ .corbel.pack.cni-calico.mtu | quote }}", "1500"), ("a={{ .corbel.var.a | squote }}", "a='Shop'"),
            ("{{ .corbel.var.a | b64enc }}", "U2hvcA=="), ("{{ .corbel.var.a | b64enc | b64dec | trim }}", "Shop"),
            ("|\n  a:\n{{ .corbel.var.lines | indent 4 }}", "a:\n  1\n  2\n"),
            ("| {{ .corbel.var.lines | nindent 2 }}", "1\n2\n"),
            ("'in {{ .corbel.var.a\n  }} and {{\n  .corbel.var.a }}'", "in Shop and Shop"),
            ("'{{ .Values.corbel.var.a }} {{ .corbel }}'", "{{ .Values.corbel.var.a }} {{ .corbel }}"),
        ] as [(String, JSONValue)])
    func expandsPipelines(text: String, expected: JSONValue) {
        let fixture = StackFixture().with {
            $0.addOnVariables =
                #"[{name: a, default: Shop}, {name: none}, {name: lines, inputType: multiline, default: "1\n2"}]"#
            $0.addOnValues = "x: \(text)"
        }
        #expect(fixture.revision?.layers.last?.values["x"] == expected, "\(fixture.problems)")
    }

    @Test("A macro that is folded within the text of a manifest is expanded")
    func expandsFoldedMacroInManifest() {
        let content = """
            apiVersion: v1
            kind: ConfigMap
            metadata: {name: sign}
            data:
              a: |-
                at {{ .corbel.system.cluster.name
                  }} now
            """
        let fixture = StackFixture().with { $0.webSpec = ["manifests": [["name": "a", "content": .string(content)]]] }
        let sign = fixture.revision?.layers.last?.manifests.first { $0.name == "sign" }
        #expect(sign?.json["data", "a"] == "at berlin now", "\(fixture.problems)")
    }

    @Test(
        "No macro stays text",
        arguments: [
            ("'{{ .corbel.system.cluster.name'\ny: {a: {b: 1}}", "not closed"),
            ("'{{ corbel.var.domain }}'", "write {{ .corbel.var.domain }}"),
            ("{{ .Spectro.Var.myName | upper }}", "write {{ .spectro.var.myName }}"),
            ("'{{ if .spectro.system.cluster.name }}'", "unknown function if"),
            ("'{{- .spectro.system.cluster.name }}'", "unknown function -"),
            ("'{{ .corbel.system.cluster.name | substr 1 }}'", "substr takes 3 arguments, but gets 2"),
            ("'{{ .corbel.system.cluster.name | b64dec }}'", "b64dec fails"),
            ("'{{ .spectro.system.cluster.kubevip }}'", "set spec.network.controlPlaneEndpoint.host"),
        ])
    func rejectsMacro(text: String, message: String) {
        let problems = StackFixture().with { $0.addOnValues = "x: \(text)" }.problems
        #expect(problems.count == 1 && problems.allSatisfy { $0.contains(message) }, "\(problems)")
    }

    @Test(
        "Values have to satisfy the pack's schema",
        arguments: [
            ("{count: 2, list: [a], name: ab}", nil), ("{count: many}", #"count: must be of type integer: "many""#),
            ("{count: 0}", "count: must be at least 1: 0"), ("{}", "count: must be set"),
            ("{count: 1, list: [c]}", #"list[0]: must be "a" or "b": "c""#),
            ("{count: 1, name: A}", "name: must match ^[a-z]+$"),
        ] as [(String, String?)])
    func checksSchema(values: String, problem: String?) throws {
        let schema = try JSONValue(
            yaml: """
                {required: [count], oneOf: [], properties: {count: {type: integer, minimum: 1},
                  list: {items: {enum: [a, b]}}, name: {pattern: '^[a-z]+$'}}}
                """)
        let fixture = StackFixture().with { ($0.webSpec, $0.addOnValues) = (["schema": schema], values) }
        #expect(fixture.problems == (problem.map { ["profile services 2.0.0, layer web, \($0)"] } ?? []))
        #expect(fixture.resolved?.warnings.contains { $0.message.hasSuffix("not checked: oneOf") } != false)
    }

    @Test(
        "A pack's dependencies have to be met",
        arguments: [
            (["pack": "cni-calico", "minVersion": "3.4", "maxVersion": "3.30"], true), (["pack": "db"], false),
            (["pack": "db", "type": "Optional"], true), (["pack": "cni-calico", "type": "Conflicts"], false),
            (["pack": "cni-calico", "type": "Optional", "minVersion": "3.30.1"], false),
        ] as [(JSONValue, Bool)])
    func checksDependencies(dependency: JSONValue, isMet: Bool) {
        let errors = StackFixture().with { $0.webSpec = ["dependencies": [dependency]] }.errors
        #expect(errors.map(\.reason) == (isMet ? [] : [.dependency]))
    }

    @Test(
        "An upgrade from a version that a pack does not support gets a warning",
        arguments: [("0.9.0", 1), ("0.9.5", 0), ("1.0.0", 0)])
    func warnsOfUnsupportedUpgrade(running version: String, warnings: Int) throws {
        let fixture = StackFixture().with {
            $0.webSpec = ["dependencies": [["pack": "web", "type": "UpgradesFrom", "minVersion": "0.9.5"]]]
        }
        var (input, running) = (fixture.input, try #require(fixture.revision))
        running.layers[running.layers.count - 1].packVersion = version
        input.running = running
        guard case .resolved(let resolved) = ProfileResolver().resolve(input) else { throw CancellationError() }
        #expect(resolved.warnings.count { $0.reason == .unsupportedUpgrade } == warnings)
    }

    @Test("The password of providerCredentials reaches the import of the OS image, and no revision")
    func passesProviderCredentials() throws {
        let fixture = StackFixture().with {
            $0.osValues =
                "{options: {system.uri: 'r.example/os:1'}, providerCredentials: {registry: r.example, user: ada, "
                + "password: hunter2}}"
            $0.respond = { request in
                guard case .systemImageDigest(_, let source?) = request, source.password == "hunter2" else {
                    return .failure("no credentials")
                }
                return .text(String(StackFixture.pin.dropFirst()))
            }
        }
        let resolved = try #require(fixture.resolved, "\(fixture.problems)")
        #expect(!resolved.spec.encodedText.contains("hunter2"))
        #expect(!resolved.warnings.contains { $0.message.contains("providerCredentials") })
        let elsewhere = fixture.with { $0.osValues = $0.osValues.replacing("r.example/os", with: "other.example/os") }
        #expect(elsewhere.problems.contains { $0.contains("no credentials") })
    }

    @Test("clientConfig becomes the arguments of oidc-login, apart from flags that could run a program")
    func readsClientConfig() throws {
        let fixture = StackFixture().with {
            $0.kubernetesValues =
                "clientConfig: {oidc-issuer-url: 'https://id.example', oidc-client-id: shop, "
                + "oidc-extra-scope: [email, groups], browser-command: sh}"
        }
        let config = ClientConfig(of: try #require(fixture.revision))
        #expect(config.missing.isEmpty)
        #expect(
            config.user["exec", "args"]?.stringList?.dropFirst(2) == [
                "--oidc-issuer-url=https://id.example", "--oidc-client-id=shop", "--oidc-extra-scope=email",
                "--oidc-extra-scope=groups",
            ])
        let unread = fixture.resolved?.warnings.filter { $0.message.contains("clientConfig") }.map(\.message) ?? []
        #expect(unread.count == 1 && unread.joined().contains("clientConfig.browser-command"))
        #expect(ClientConfig(of: try #require(StackFixture().revision)).missing.count == 2)
    }

    @Test("Presets have to exist, one of each group", arguments: [("a", true), ("c", false), ("a, b", false)])
    func checksPresets(names: String, isValid: Bool) {
        let fixture = StackFixture().with {
            $0.webSpec = ["presets": [["name": "a", "group": "g"], ["name": "b", "group": "g"]]]
            $0.addOn = $0.addOn.replacing("type: addon", with: "type: addon\n    presets: [\(names)]")
        }
        #expect(fixture.errors.map(\.reason) == (isValid ? [] : [.invalidPreset]))
    }

    @Test("Palette's notations for the priority and for kubeadm's configuration are converted")
    func convertsPaletteValues() throws {
        let fixture = StackFixture().with {
            $0.addOnValues = "pack: {spectrocloud.com/install-priority: '25'}"
            $0.kubernetesValues = """
                cluster:
                  config: |
                    clusterConfiguration:
                      kubernetesVersion: v1.33.6
                      apiServer: {extraArgs: {profiling: false}}
                    joinConfiguration: {discovery: {}}
                    kubeletConfiguration:
                      maxPods: {{ .corbel.var.count }}
                """
        }
        let revision = try #require(fixture.revision, "\(fixture.problems)")
        #expect(revision.layers.last?.installPriority == 25)
        let expected: JSONValue = [
            "clusterConfiguration": ["apiServer": ["extraArgs": [["name": "profiling", "value": "false"]]]],
            "joinConfiguration": [:], "kubeletConfiguration": ["maxPods": 3],
        ]
        #expect(revision.kubernetesValues["cluster", "config"] == expected)
    }

    @Test("Palette's example for K3s loads, with warnings about its obsolete and its misspelt key")
    func loadsK3sExample() throws {
        let fixture = StackFixture().with {
            $0.infra = $0.infra.replacing("edge-k8s", with: "edge-k3s")
            $0.kubernetesValues = """
                cluster:
                  config:
                    flannel-backend: none
                    no-flannel: true
                    disable-network-policy: true
                    Disable:
                      - metrics-server
                """
        }
        let resolved = try #require(fixture.resolved, "\(fixture.problems)")
        let warnings = resolved.warnings.map { $0.message }.filter { $0.contains("cluster.config") }
        try #require(warnings.count == 2)
        #expect(warnings[0].hasSuffix("the nearest valid name is disable"))
        #expect(warnings[1].contains("no-flannel has no effect: it is obsolete"))
        #expect(fixture.revision?.distribution == .k3s)
    }

    @Test("The cluster overrides what it determines, with a warning, and hosts get the Kubernetes layer's stages")
    func loadsPaletteKubernetesLayer() throws {
        let fixture = StackFixture().with {
            $0.osValues += "\nstages: {boot: [{commands: [first]}]}"
            $0.kubernetesValues = """
                cluster:
                  config: |
                    clusterConfiguration:
                      apiServer: {extraArgs: {advertise-address: 0.0.0.0}, timeoutForControlPlane: 7m}
                      etcd: {local: {dataDir: /srv/etcd}}
                      networking: {podSubnet: 172.20.0.0/16, serviceSubnet: \(Defaults.serviceCIDR)}
                stages: {boot: [{commands: [second]}]}
                """
        }
        let revision = try #require(fixture.revision, "\(fixture.problems)")
        #expect(revision.osValues["stages", "boot"] == [["commands": ["first"]], ["commands": ["second"]]])
        let config = try #require(revision.kubernetesValues["cluster", "config"])
        let expected: JSONValue = ["apiServer": ["extraArgs": []], "etcd": ["local": [:]], "networking": [:]]
        #expect(config["clusterConfiguration"] == expected)
        #expect(config["joinConfiguration", "timeouts", "controlPlaneComponentHealthCheck"] == "7m")
        let warnings = (fixture.resolved?.warnings ?? []).map(\.message).filter { $0.contains("k8s") }
        #expect(warnings.count == 2 && warnings.first?.contains("spec.network.podCIDR") == true, "\(warnings)")
    }
}
