import CorbelAPI
import Distributions
import Revisions
import Testing
import YAML

/// Settings of Kubernetes that must fit its programs, and each other. The conformance suite compares the
/// verdicts with those of the real programs.
@Suite struct KubernetesSettingsTests {
    private func stack(_ config: String, isRecorded: Bool = true) -> StackFixture {
        var schema = ProgramSchema()
        schema.flags = ["kube-apiserver": ["audit-policy-file": "string", "profiling": "bool"]]
        (schema.featureGates, schema.hasAllFeatureGates) = (["Beta": .null, "Stable": true], true)
        schema.documents = ["kubeletConfiguration": ["maxPods": "int32", "featureGates": ["*": "bool"]]]
        return StackFixture().with {
            $0.kubernetesValues = "cluster: {config: {\(config)}}"
            if isRecorded { $0.kubernetesSpec = ["programSchema": .string(schema.text)] }
        }
    }

    private static func flags(_ flags: String) -> String {
        "clusterConfiguration: {apiServer: {extraArgs: {\(flags)}}}"
    }

    @Test(
        "What a program would refuse is an error that names the value",
        arguments: [
            (flags("profilng: 'true'"), "has no such flag; did you mean profiling?"),
            (flags("profiling: 'no'"), "must be true or false"),
            (flags("feature-gates: 'Beta=false,Gone=true'"), "has no such feature gate"),
            ("kubeletConfiguration: {featureGates: {Stable: false}}", "locks this feature gate to true"),
            ("kubeletConfiguration: {maxPods: '250'}", "must be a whole number, without quotes"),
        ])
    func refuses(config: String, message: String) {
        #expect(stack(config).problems.map { $0.contains(message) } == [true], "\(stack(config).problems)")
    }

    @Test("A field without effect, and a gate that no record covers, are warnings")
    func warns() {
        #expect(stack("kubeletConfiguration: {maxpods: 3}").resolved?.warnings.first?.reason == .settingsMismatch)
        let unrecorded = stack(Self.flags("feature-gates: Gone=true"), isRecorded: false).resolved
        #expect(unrecorded?.warnings.first?.message.contains("the feature gate Gone") == true)
    }

    @Test(
        "A file that a flag names is mounted, unless the pod sees it",
        arguments: [("/etc/till/audit.yaml", 1), ("/etc/kubernetes/pki/audit.yaml", 0)])
    func mountsFiles(path: String, count: Int) throws {
        let values = try #require(stack(Self.flags("audit-policy-file: \(path)")).revision).kubernetesValues
        let volumes = values["cluster", "config", "clusterConfiguration"]?["apiServer", "extraVolumes"]?.arrayValue
        #expect((volumes ?? []).count { $0["mountPath"] == .string(path) } == count)
    }

    @Test("The pod range needs room for every host, and the Services' range the family of the endpoint")
    func checksRanges() {
        func problems(_ network: JSONValue) -> [String] {
            StackFixture().with {
                $0.cluster["spec", "network"] = network
                $0.cluster["spec", "pools"] = [["name": "main", "role": "control-plane", "hosts": ["a", "b", "c"]]]
            }.errors.map(\.field)
        }
        #expect(problems(["podCIDR": "10.50.0.0/23"]) == ["spec.network.podCIDR"])
        #expect(problems(["podCIDR": "10.50.0.0/22"]).isEmpty)
        let mixed: JSONValue = ["serviceCIDR": "fd00::/112,10.1.0.0/16", "controlPlaneEndpoint": ["host": "192.0.2.1"]]
        #expect(problems(mixed) == ["spec.network.serviceCIDR"])
    }
}
