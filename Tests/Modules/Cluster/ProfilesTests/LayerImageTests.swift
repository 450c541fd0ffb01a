import CorbelAPI
import Testing
import YAML

@testable import Profiles

@Suite("The container images of a layer")
struct LayerImageTests {
    private func images(_ fields: String, kind: String = "Widget", content: String = "{}") throws -> LayerImages {
        var layer = RevisionLayer(profile: "apps", name: "web", type: .addon)
        layer.manifests = [Unstructured(json: try JSONValue(yaml: "{apiVersion: v1, kind: \(kind), \(fields)}"))]
        layer.values = try JSONValue(yaml: "pack: {content: \(content)}")
        return LayerImages(of: layer, ofPack: [])
    }

    @Test(
        "An image is found wherever an operator may read it",
        arguments: [
            "containers: [{command: [run, --disk-image, 'a.io/b:1']}]", "containers: [{args: ['--image=a.io/b:1']}]",
            "command: [sh, -c, 'run --image \"a.io/b:1\"; exit']", "env: [{name: RELATED_IMAGE_B, value: 'a.io/b:1'}]",
            "data: {DRIVER_IMAGE: 'a.io/b:1'}", #"data: {a.yaml: "pod:\n  image: a.io/b:1\n"}"#,
            #"data: {a.json: '{"sidecarImage":"a.io/b:1"}'}"#, #"data: {a.yaml: "images:\n- a.io/b:1"}"#,
            "images: {driver: 'a.io/b:1'}", "image: {registry: a.io, repository: b, tag: '1'}",
            "driver: {repository: a.io, image: b, version: '1'}", "spec: {image: 'a.io/b:1', version: '2'}",
            "volumes: [{image: {reference: 'a.io/b:1'}}]", "metadata: {annotations: {a.io/proxyImage: 'a.io/b:1'}}",
        ])
    func finds(fields: String) throws { #expect(try images(fields, kind: "ConfigMap").names == ["a.io/b:1"]) }

    @Test(
        "The form of a name may suffice",
        arguments: ["a.io/b:v1.2", "a.io:5000/b/c:stable", "team/stork:25.5.0", "a.io/b" + StackFixture.pin])
    func findsByForm(name: String) throws {
        #expect(try images("args: ['--helper=\(name)']").names.map { $0.hasSuffix(name) } == [true])
    }

    @Test(
        "Addresses, taints, templates and comments are not images",
        arguments: [
            "redis:6379", "kube-system/dns:53", "https://a.io/b/c:1.0", "node.kubernetes.io/not-ready:NoSchedule",
            "IMAGE_REGISTRY=a.io:5000", "--image-ratio=16:9", "10.0.0.0/8:1-9", "nvidia.com/gpu:1", "/a/b:1.0",
            "image: a.io/b:v{{ .tag }}", "image: $(HOST).io/b:1.0", "image: a.io/b:v${TAG}", "# image: a.io/b:1.0",
            "image: a.io:5000/b", "sum(node:cpu:rate5m)", "image: *.io/b:1",
        ])
    func ignores(text: String) throws { #expect(try images("data: {text: '\(text)'}").names == []) }

    @Test("Istio's placeholder and the data of Secrets are not listed")
    func skips() throws {
        #expect(try images("containers: [{image: auto}]").names == [])
        #expect(try images("stringData: {image: 'a.io/b:1'}", kind: "Secret").names == [])
    }

    @Test("A layer excludes one version or all, and is warned of entries without effect")
    func excludes() throws {
        let found = try images(
            "containers: [{image: later}, {image: 'a.io/b:1'}, {image: 'a.io/b:2'}, {image: 'a.io/c:1'}]",
            content: "{images: ['no name'], excludeImages: [later, 'a.io/b:1', {image: a.io/c}, a.io/typo]}")
        #expect(found.names == ["a.io/b:2"])
        #expect(found.warnings.map { $0.split(separator: "\"")[1] } == ["no name", "a.io/typo"])
    }

    @Test(
        "Kubernetes needs the images that kubeadm names for its configuration, unless its own image has them",
        arguments: [
            ("{}", ["registry.k8s.io/coredns/coredns:v1", "registry.k8s.io/etcd:3"]),
            ("{etcd: {local: {imageTag: '4'}}, dns: {imageRepository: a.io}}", ["a.io/coredns:v1"]),
            ("{imageRepository: a.io}", ["a.io/coredns:v1", "a.io/etcd:3", "a.io/pause:3"]),
        ])
    func kubernetes(configuration: String, expected: [String]) {
        let fixture = StackFixture().with {
            $0.kubernetesValues = "cluster: {config: {clusterConfiguration: \(configuration)}}"
            $0.kubernetesSpec = [
                "images": ["registry.k8s.io/coredns/coredns:v1", "registry.k8s.io/etcd:3", "registry.k8s.io/pause:3"],
                "includedImages": ["registry.k8s.io/etcd:4", "registry.k8s.io/pause:3"],
            ]
        }
        #expect(fixture.revision?.layers.first { $0.type == .k8s }?.images == expected, "\(fixture.problems)")
    }

    @Test("A list of another form is refused", arguments: ["images: a.io/b", "excludeImages: [{name: a.io/b}]"])
    func refuses(list: String) {
        let problems = StackFixture().with { $0.addOnValues = "pack: {content: {\(list)}}" }.problems
        #expect(problems.map { $0.contains("must be a list of entries") } == [true])
    }
}
