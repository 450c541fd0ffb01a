import CorbelAPI
import Profiles
import Revisions
import Testing

/// One mistake in an otherwise valid stack, and the problem that it causes.
struct Mistake: Sendable, CustomTestStringConvertible {
    var name: String
    var reason: ProfileProblem.Reason
    var text: String
    var field: String
    var change: @Sendable (inout StackFixture) -> Void

    init(
        _ name: String, _ reason: ProfileProblem.Reason, _ text: String, field: String,
        _ change: @escaping @Sendable (inout StackFixture) -> Void
    ) {
        self.name = name
        self.reason = reason
        self.text = text
        self.field = field
        self.change = change
    }

    var testDescription: String { name }

    static let macros =
        "unknown macro: macros are {{ .corbel.var.<name> }}, {{ .corbel.pack.<pack>.<path> }} and "
        + "{{ .corbel.system.<name> }} with "
        + "cluster.name, cluster.uid, cluster.namespace, kubernetes.version, project.name, clusterprofile.name, "
        + "clusterprofile.version, clusterprofile.infra.name, clusterprofile.infra.version, clusterprofile.uid, "
        + "clusterprofile.infra.uid, cluster.kubevip, cluster.podCIDR, cloud.type"
    static let web = "profile services 2.0.0, layer web"
    static let values = "spec.layers[0].values"

    static let ofMacros = [
        Mistake(
            "an unknown macro", .unknownMacro, #"\#(web), a[0].b: \#(macros): "{{ .corbel.nonsense.x }}""#,
            field: values
        ) {
            $0.addOnValues = "a: [{b: '{{ .corbel.nonsense.x }}'}]"
        },
        Mistake(
            "a macro that is not closed", .unknownMacro,
            #"\#(web), a: the macro is not closed: add }}: "{{ .corbel.var.n""#, field: values
        ) { $0.addOnValues = "a: '{{ .corbel.var.n'" },
        Mistake(
            "an unknown system macro", .unknownMacro, #"\#(web), a: \#(macros): "{{ .spectro.system.moon }}""#,
            field: values
        ) {
            $0.addOnValues = "a: {{ .spectro.system.moon }}"
        },
        Mistake(
            "an undeclared variable", .undeclaredVariable,
            #"\#(web), a: the profile declares no variable y; it declares x: "{{ .corbel.var.y }}""#, field: values
        ) {
            $0.addOnVariables = "[{name: x}]"
            $0.addOnValues = "a: '{{ .corbel.var.y }}'"
        },
        Mistake(
            "a variable without a value", .missingVariable,
            #"\#(web), a: variable x has neither a value nor a default: "{{ .corbel.var.x }}""#, field: values
        ) {
            $0.addOnVariables = "[{name: x}]"
            $0.addOnValues = "a: '{{ .corbel.var.x }}'"
        },
        Mistake(
            "a macro of a missing pack", .unresolvedReference,
            #"\#(web), a: no layer has the pack db; the packs are edge-native-byoi, edge-k8s, "#
                + #"cni-calico, csi-rook, web: "{{ .corbel.pack.db.x }}""#,
            field: values
        ) { $0.addOnValues = "a: '{{ .corbel.pack.db.x }}'" },
        Mistake(
            "a macro of a missing value", .unresolvedReference,
            #"\#(web), a: pack cni-calico has no value mtu.x: "{{ .corbel.pack.cni-calico.mtu.x.y }}""#, field: values
        ) { $0.addOnValues = "a: '{{ .corbel.pack.cni-calico.mtu.x.y }}'" },
        Mistake(
            "a macro of a missing element", .unresolvedReference,
            #"\#(web), a: pack web has no value list.1: "{{ .corbel.pack.web.list.1 }}""#, field: values
        ) { $0.addOnValues = "list: [1]\na: '{{ .corbel.pack.web.list.1 }}'" },
        Mistake(
            "an object within a string", .unresolvedReference,
            #"\#(web), a: the value is of type object; only a string, a number or a boolean can be inserted into "#
                + #"text: "{{ .corbel.pack.edge-k8s.cluster }}""#,
            field: values
        ) { $0.addOnValues = "a: 'x{{ .corbel.pack.edge-k8s.cluster }}'" },
        Mistake(
            "a cycle", .referenceCycle, "\(web), b: circular reference: web.c -> web.b -> web.c",
            field: values
        ) { $0.addOnValues = "a: 1\nb: '{{ .corbel.pack.web.c }}'\nc: '{{ .corbel.pack.web.b }}'" },
        Mistake(
            "a value that is not known yet", .unresolvedReference,
            "\(web), a: {{ .corbel.system.cluster.uid }} is not known yet", field: values
        ) {
            $0.cluster["metadata", "uid"] = nil
            $0.addOnValues = "a: '{{ .corbel.system.cluster.uid }}'"
        },
        Mistake(
            "a macro in a manifest", .unknownMacro,
            #"\#(web), manifest extra: metadata.name: \#(macros): "{{ .corbel.x.y }}""#,
            field: "spec.layers[0].manifests[0].content"
        ) { $0.manifest = "{apiVersion: v1, kind: ConfigMap, metadata: {name: '{{ .corbel.x.y }}'}}" },
    ]

    static let ofTexts = [
        Mistake(
            "broken YAML", .invalidYAML, "\(web), values, line 2: mapping values are not allowed in this context",
            field: values
        ) {
            $0.addOnValues = "a: 1\nb: c: d"
        },
        Mistake(
            "values that are a list", .invalidYAML, "\(web), values, line 1: values must be a mapping; found: array",
            field: values
        ) {
            $0.addOnValues = "[1]"
        },
        Mistake("two documents of values", .invalidYAML, "\(web), values, line 3: expected one document", field: values)
        {
            $0.addOnValues = "a: 1\n---\nb: 1"
        },
        Mistake(
            "broken YAML in a manifest", .invalidYAML,
            "\(web), manifest extra, line 1: did not find expected node content while parsing a block node",
            field: "spec.layers[0].manifests[0].content"
        ) { $0.manifest = "a: ]" },
        Mistake(
            "broken YAML in a pack", .invalidYAML,
            "\(web), values of pack web 1.0.0, line 1: did not find expected node content while parsing a block node",
            field: "spec.layers[0].pack"
        ) { $0.webPack = "a: ]" },
        Mistake(
            "a manifest without a kind", .invalidManifest,
            "\(web), manifest extra, line 1: kind must be set, such as Deployment",
            field: "spec.layers[0].manifests[0].content"
        ) { $0.manifest = "{apiVersion: v1, metadata: {name: x}}" },
        Mistake(
            "a manifest without an API version", .invalidManifest,
            #"\#(web), manifest extra, line 1: apiVersion must be a version or group/version, such "#
                + #"as apps/v1: "a/b/c""#,
            field: "spec.layers[0].manifests[0].content"
        ) { $0.manifest = "{apiVersion: a/b/c, kind: X, metadata: {name: x}}" },
        Mistake(
            "a manifest without a name", .invalidManifest,
            "\(web), manifest extra, line 3: metadata.name must be set",
            field: "spec.layers[0].manifests[0].content"
        ) { $0.manifest = "{apiVersion: v1, kind: X, metadata: {name: x}}\n---\n{apiVersion: v1, kind: X}" },
        Mistake(
            "a name that API servers reject", .invalidManifest,
            "\(web), manifest extra, line 1: Deployment.apps web/My_App: metadata.name: a lowercase RFC 1123 subdomain "
                + "must consist of lower case letters, digits, '-' and '.', and start and end with a letter or "
                + #"digit (such as example.com): "My_App""#,
            field: "spec.layers[0].manifests[0].content"
        ) { $0.manifest = "{apiVersion: apps/v1, kind: Deployment, metadata: {name: My_App, namespace: web}}" },
        Mistake(
            "a label that YAML parses as a number", .invalidManifest,
            "\(web), manifest extra, line 1: ConfigMap x: metadata.labels.version: must be of type string, not "
                + "number; quote it to make it a string: 1.1",
            field: "spec.layers[0].manifests[0].content"
        ) { $0.manifest = "{apiVersion: v1, kind: ConfigMap, metadata: {name: x, labels: {version: 1.10}}}" },
        Mistake(
            "a pod annotation that YAML parses as a boolean", .invalidManifest,
            "\(web), manifest extra, line 1: DaemonSet.apps x: spec.template.metadata.annotations.scrape: must be of "
                + "type string, not boolean; quote it to make it a string: true",
            field: "spec.layers[0].manifests[0].content"
        ) {
            $0.manifest = """
                {apiVersion: apps/v1, kind: DaemonSet, metadata: {name: x},
                 spec: {template: {metadata: {creationTimestamp: null, annotations: {scrape: true}}}}}
                """
        },
        Mistake(
            "two objects with one name", .invalidManifest,
            #"\#(web), manifest extra, line 3: layer web already has this object: "X x""#,
            field: "spec.layers[0].manifests[0].content"
        ) {
            $0.manifest =
                "{apiVersion: v1, kind: X, metadata: {name: x}}\n---\n{apiVersion: v2, kind: X, metadata: {name: x}}"
        },
        Mistake(
            "a manifest that is not an object", .invalidManifest,
            #"\#(web), manifest extra, line 1: a manifest must be an object: "string""#,
            field: "spec.layers[0].manifests[0].content"
        ) { $0.manifest = "text" },
        Mistake(
            "no image", .imageMissing,
            "profile infra 1.0.0, layer os, options.system.uri: options.system.uri must specify the "
                + "OS image",
            field: values
        ) { $0.osValues = "a: 1" },
        Mistake(
            "agent mode on a provider's machines", .invalidValue,
            "profile infra 1.0.0, layer os, options.system.uri: must name an OS image, since the pool vms has a "
                + #"machineTemplate, and a provider's machines cannot run in agent mode: "NA""#,
            field: values
        ) {
            $0.osValues = "options: {system: {uri: NA}}"
            $0.cluster["spec", "pools"] = [["name": "metal"], ["name": "vms", "machineTemplate": ["image": "a"]]]
        },
        Mistake(
            "an image with a short digest", .imageNotPinned,
            "profile infra 1.0.0, layer os, options.system.uri: a digest must be @sha256: and 64 hexadecimal digits: "
                + #""registry.example/ubuntu@sha256:1""#,
            field: values
        ) { $0.osValues = "options: {system: {uri: 'registry.example/ubuntu@sha256:1'}}" },
        Mistake(
            "an invalid stage", .invalidStage,
            #"profile infra 1.0.0, layer os, stages.boot: must be a list of steps, "#
                + #"each of which begins with `-`: "string""#,
            field: values
        ) {
            let uri = "registry.example/ubuntu:1\(StackFixture.pin)"
            $0.osValues = "{options: {system: {osName: ubuntu, uri: '\(uri)'}}, stages: {boot: x}}"
        },
        Mistake(
            "a sensitive image", .sensitiveValue,
            "profile infra 1.0.0, layer os, options.system.uri: the image reference must not contain a sensitive "
                + "variable",
            field: values
        ) {
            $0.hideRegistry()
            $0.osValues = "options: {system: {uri: 'r/{{ .corbel.var.registry }}:1'}}"
        },
    ]

    static let ofInstallation = [
        Mistake(
            "an invalid stage in the Kubernetes layer", .invalidStage,
            #"profile infra 1.0.0, layer k8s, stages.boot: must be a list of steps, "#
                + #"each of which begins with `-`: "string""#,
            field: "spec.layers[1].values"
        ) { $0.kubernetesValues = "stages: {boot: x}" },
        Mistake(
            "an unknown document of kubeadm", .invalidConfiguration,
            "profile infra 1.0.0, layer k8s, cluster.config.clusterConfig: supported: clusterConfiguration, "
                + "initConfiguration, joinConfiguration, kubeletConfiguration, kubeProxyConfiguration",
            field: "spec.layers[1].values"
        ) { $0.kubernetesValues = "cluster: {config: {clusterConfig: {}}}" },
        Mistake(
            "too few pod addresses for each host", .invalidConfiguration,
            "spec.network.podCIDR: must have a prefix length from /10 to /26, of which each host gets a /26: "
                + #""10.0.0.0/27,fd00::/56""#,
            field: "spec.network.podCIDR"
        ) {
            $0.cluster["spec", "network"] = ["podCIDR": "10.0.0.0/27,fd00::/56"]
            $0.kubernetesValues = """
                cluster: {config: {clusterConfiguration: {controllerManager: {extraArgs: [
                  {name: node-cidr-mask-size-ipv4, value: '26'}]}}}}
                """
        },
    ]

    static let ofSecrets = [
        Mistake(
            "a sensitive variable in a file of a host", .sensitiveValue,
            "profile infra 1.0.0, layer os, stages.boot[0].files[0].content: hosts do not receive the value of a "
                + "sensitive variable: put the stages into the Secret of spec.userDataFrom instead: "
                + #""{{ .corbel.var.registry }}""#,
            field: values
        ) {
            $0.hideRegistry()
            $0.osValues += "\nstages: {boot: [{files: [{path: /a, content: 'password={{ .corbel.var.registry }}'}]}]}"
        },
        Mistake(
            "a sensitive variable in kubeadm's configuration, by way of another layer", .sensitiveValue,
            "profile infra 1.0.0, layer k8s, cluster.config.clusterConfiguration.x: hosts do not receive the value "
                + "of a sensitive variable: let the user data in the Secret of spec.userDataFrom write a file, and "
                + #"refer to that file here: "{{ .corbel.var.registry }}""#,
            field: "spec.layers[1].values"
        ) {
            $0.hideRegistry()
            $0.networkValues = "password: '{{ .corbel.var.registry }}'"
            $0.kubernetesValues =
                "cluster: {config: {clusterConfiguration: {x: '{{ .corbel.pack.cni-calico.password }}'}}}"
        },
        Mistake(
            "a sensitive variable as the name of a field", .sensitiveValue,
            "profile infra 1.0.0, layer cni, users: the name of a field must not contain a sensitive variable",
            field: "spec.layers[2].values"
        ) {
            $0.hideRegistry()
            $0.networkValues = "users: {'{{ .corbel.var.registry }}': 1}"
        },
    ]
}

extension StackFixture {
    /// Makes the variable `registry` sensitive, with its value in a Secret.
    fileprivate mutating func hideRegistry() {
        infra = infra.replacing(
            "{name: registry, default: registry.example}", with: "{name: registry, sensitive: true}")
        cluster["spec", "variablesFrom"] = [["name": "s"]]
        var secret = Secret(name: "s")
        secret.json["stringData"] = ["registry": "x"]
        secrets = [secret]
    }
}

@Suite("Problems with their profile, layer, path and value")
struct ProblemTests {
    @Test(
        "Each mistake is reported as one problem with its text and field",
        arguments: Mistake.ofMacros + Mistake.ofTexts + Mistake.ofInstallation + Mistake.ofSecrets)
    func reportsProblem(mistake: Mistake) {
        let errors = StackFixture().with(mistake.change).errors.filter {
            $0.reason != .imageMissing || mistake.reason == .imageMissing
        }
        #expect(errors.map(\.description) == [mistake.text])
        #expect(errors.map(\.reason) == [mistake.reason])
        #expect(errors.map(\.field) == [mistake.field])
    }

    @Test("The API server reports a problem with its field, value and reason")
    func convertsToFieldError() {
        let problem = StackFixture().with { $0.addOnValues = "a: '{{ .corbel.pack.cni-calico.x }}'" }.errors.first
        #expect(
            problem?.fieldError.description
                == #"spec.layers[0].values: Invalid value: "{{ .corbel.pack.cni-calico.x }}": a: "#
                + #"pack cni-calico has no value x"#
        )
    }

    @Test("Of many problems, only the first are reported, and long names are truncated")
    func limitsProblems() {
        let name = String(repeating: "x", count: 4000)
        let macros = (0..<200).map { "'{{ .corbel.var.\(name)\($0) }}'" }.joined(separator: ", ")
        let values = StackFixture().with { $0.addOnValues = "a: [\(macros)]" }.errors
        let names = StackFixture().with { fixture in
            fixture.cluster["spec", "variables"] = .object(JSONObject((0..<200).map { ("v\($0)", 1) }) { $1 })
        }.errors
        for errors in [values, names] {
            #expect(errors.count == 51)
            #expect(errors.last?.message == "there may be more problems: correct these first")
            #expect(errors.allSatisfy { $0.message.count <= 2001 })
        }
    }

    @Test("The size of nested references is limited")
    func limitsNestedReferences() {
        let names = Array("abcdefghijklmnopqrstuvwxyz").map(String.init)
        let lines = zip(names, names.dropFirst()).map { name, next in
            "\(name): '\(String(repeating: "{{ .corbel.pack.web.\(next) }}", count: 4))'"
        }
        let problems = StackFixture().with { $0.addOnValues = (lines + ["z: '0123456789'"]).joined(separator: "\n") }
            .problems
        #expect(problems.contains { $0.contains("the macros insert more than 8388608 bytes in total") })
    }

    @Test("The size of a long value that many small manifests contain is limited")
    func limitsRepeatedValues() {
        let manifest = "{apiVersion: v1, kind: X, metadata: {name: x}, a: 'x{{ .corbel.pack.web.long }}'}"
        let problems = StackFixture().with {
            $0.webPack = "long: " + String(repeating: "x", count: 900_000)
            $0.manifest = Array(repeating: manifest, count: 20).joined(separator: "\n---\n")
        }.problems
        #expect(problems.contains { $0.contains("the macros insert more than 8388608 bytes in total") })
    }

    @Test("A long line of macros, or of unclosed braces, takes linear time", .timeLimit(.minutes(1)))
    func scansLongLinesInLinearTime() {
        let macros = String(repeating: "{{ .corbel.var.count }}", count: 20_000)
        let braces = String(repeating: "{{ .corbel. ", count: 20_000)
        #expect(StackFixture().with { $0.osValues += "\na: '\(macros)'" }.problems == [])
        #expect(StackFixture().with { $0.osValues += "\nb: '\(braces)'" }.errors.first?.reason == .unknownMacro)
    }
}
