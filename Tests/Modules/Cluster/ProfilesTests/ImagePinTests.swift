import CorbelAPI
import Revisions
import Testing
import YAML

@testable import Profiles

@Suite("The digests of container images")
struct ImagePinTests {
    private static let digests = ["docker.io/library/web:1": String(StackFixture.pin.dropFirst())]

    @Test(
        "Containers of built-in workloads get the digest",
        arguments: [
            ("v1", "Pod", "{initContainers: [{image: 'web:1'}]}", true),
            ("apps/v1", "DaemonSet", "{template: {spec: {containers: [{image: 'docker.io/web:1'}]}}}", true),
            (
                "batch/v1", "CronJob", "{jobTemplate: {spec: {template: {spec: {containers: [{image: 'web:1'}]}}}}}",
                true
            ),
            ("v1", "Pod", "{containers: [{image: 'web:1', imagePullPolicy: Never}, {image: 'web:10'}]}", false),
            ("a.io/v1", "Database", "{template: {spec: {containers: [{image: 'web:1'}]}}}", false),
        ])
    func pins(version: String, kind: String, spec: String, isPinned: Bool) throws {
        let object = Unstructured(json: try JSONValue(yaml: "{apiVersion: \(version), kind: \(kind), spec: \(spec)}"))
        let text = object.json.encodedText
        let expected = isPinned ? text.replacing("web:1", with: "web:1" + StackFixture.pin) : text
        #expect(ImagePins.applying(Self.digests, to: object).json.encodedText == expected)
    }

    @Test("A cluster that follows tags keeps doing so", arguments: [nil, [:]] as [[String: String]?])
    func keepsMode(digests: [String: String]?) {
        var layer = RevisionLayer(profile: "apps", name: "web", type: .addon)
        layer.images = ["a.io/web:1"]
        var running = ClusterRevision(json: [:])
        running.layers = [layer]
        running.imageDigests = digests
        var input = StackFixture().input
        #expect(ImagePins.isDefault(for: input))
        input.running = running
        #expect(ImagePins.isDefault(for: input) == (digests != nil))
    }
}
