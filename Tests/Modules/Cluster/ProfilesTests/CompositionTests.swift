import CorbelAPI
import Profiles
import Revisions
import Testing

extension Mistake {
    private static let infra = "profile infra 1.0.0"

    static let ofComposition = [
        Mistake(
            "layers out of order", .layersOutOfOrder,
            #"\#(infra), layer k8s: layers must be in the order os, k8s, cni, csi, addon: k8s comes after cni "#
                + #"(layer cni): "k8s""#,
            field: "spec.layers[2].type"
        ) {
            let parts = $0.infra.components(separatedAt: [
                "  - name: os", "  - name: k8s", "  - name: cni", "  - name: csi",
            ])
            $0.infra = [parts[0], parts[1], parts[3], parts[2], parts[4]].joined()
        },
        Mistake(
            "a layer missing", .layerMissing, "\(infra): a profile of type infra must have a layer of type cni",
            field: "spec.layers"
        ) {
            let parts = $0.infra.components(separatedAt: ["  - name: cni", "  - name: csi"])
            $0.infra = parts[0] + parts[2]
        },
        Mistake(
            "an infrastructure layer in an add-on", .layerNotAllowed,
            #"profile services 2.0.0, layer web: a profile of type add-on must not have a layer of type cni: "cni""#,
            field: "spec.layers[0].type"
        ) { $0.addOn = $0.addOn.replacing("type: addon", with: "type: cni") },
        Mistake(
            "an add-on layer in an infra profile", .layerNotAllowed,
            #"\#(infra), layer csi: a profile of type infra must not have a layer of type addon: "addon""#,
            field: "spec.layers[3].type"
        ) { $0.infra = $0.infra.replacing("type: csi", with: "type: addon") },
        Mistake(
            "two network layers", .duplicateLayer,
            #"\#(infra), layer csi: a profile can have only one network (CNI) layer, which is cni: "cni""#,
            field: "spec.layers[3].type"
        ) { $0.infra = $0.infra.replacing("type: csi", with: "type: cni") },
        Mistake(
            "a layer name twice in a profile", .duplicateLayer,
            #"\#(infra), layer cni: the profile already has a layer with this name: "cni""#,
            field: "spec.layers[3].name"
        ) { $0.infra = $0.infra.replacing("name: csi\n", with: "name: cni\n") },
        Mistake(
            "a layer name in two profiles", .duplicateLayer,
            #"profile services 2.0.0, layer cni: profile infra 1.0.0 already has a layer with this name: "cni""#,
            field: "spec.layers[0].name"
        ) { $0.addOn = $0.addOn.replacing("- name: web", with: "- name: cni") },
        Mistake(
            "no base profile", .composition,
            "spec.profiles: a cluster must have exactly one infra or full profile and any number of add-ons; this "
                + "one has none",
            field: "spec.profiles"
        ) { $0.cluster["spec", "profiles"] = [["name": "services", "version": "2.0.0"]] },
        Mistake(
            "a missing profile", .profileNotFound,
            "profile nope 1.0.0: there is no profile with that name",
            field: "spec.profiles[0]"
        ) { $0.cluster["spec", "profiles"] = [["name": "nope", "version": "1.0.0"]] },
        Mistake(
            "a missing version of a profile", .profileNotFound,
            "profile infra 1.0.1: the profile has no such version, only 1.0.0",
            field: "spec.profiles[0]"
        ) { $0.cluster["spec", "profiles"] = [["name": "infra", "version": "1.0.1"]] },
        Mistake(
            "an invalid profile version", .invalidVersion,
            #"profile infra v1.0: must be a semantic version such as 1.2.3 or 1.2.3-rc.1, without a leading v: "v1.0""#,
            field: "spec.version"
        ) {
            $0.infra = $0.infra.replacing("version: 1.0.0", with: "version: v1.0")
            $0.cluster["spec", "profiles"] = [["name": "infra", "version": "v1.0"]]
        },
        Mistake(
            "an invalid Kubernetes version", .invalidVersion,
            #"\#(infra), layer k8s: a Kubernetes version must be a semantic version such as 1.33.6: "1.33""#,
            field: "spec.layers[1].pack.version"
        ) { $0.infra = $0.infra.replacing("1.33.6", with: "'1.33'") },
        Mistake(
            "an unknown Kubernetes pack", .unknownDistribution,
            #"\#(infra), layer k8s: must be edge-k8s or edge-k3s or edge-rke2 or edge-canonical: "#
                + #"hosts cannot install any other Kubernetes: "edge-k0s""#,
            field: "spec.layers[1].pack.name"
        ) { $0.infra = $0.infra.replacing("edge-k8s", with: "edge-k0s") },
        Mistake(
            "a distribution that no host installs", .unknownDistribution,
            #"\#(infra), layer k8s: must be edge-k8s or edge-k3s or edge-rke2 or edge-canonical: "#
                + #"hosts cannot install any other Kubernetes: "edge-k0s""#,
            field: "spec.layers[1].pack.name"
        ) { $0.infra = $0.infra.replacing("edge-k8s", with: "edge-k0s") },
        Mistake(
            "a Kubernetes version that no host installs", .invalidVersion,
            #"\#(infra), layer k8s: must be 1.26 or later: "1.25.16""#,
            field: "spec.layers[1].pack.version"
        ) { $0.infra = $0.infra.replacing("1.33.6", with: "1.25.16") },
        Mistake(
            "no pack for an infrastructure layer", .packMissing,
            "\(infra), layer csi: a layer of type csi must have a pack",
            field: "spec.layers[3].pack"
        ) { $0.infra = $0.infra.replacing("\n    pack: {name: csi-rook, version: 1.18.0}", with: "") },
        Mistake(
            "neither a pack nor manifests", .packMissing,
            "profile services 2.0.0, layer web: an add-on layer must have a pack or manifests",
            field: "spec.layers[0].pack"
        ) {
            $0.addOn =
                "metadata: {name: services}\nspec: {type: add-on, version: 2.0.0, layers: [{name: web, type: addon}]}"
        },
        Mistake(
            "a missing version of a pack", .packNotFound,
            #"\#(infra), layer csi: the pack has no such version, only 1.18.0: "csi-rook 9.0.0""#,
            field: "spec.layers[3].pack"
        ) { $0.infra = $0.infra.replacing("1.18.0", with: "9.0.0") },
        Mistake(
            "a pack of another registry", .packNotFound,
            #"\#(infra), layer csi: there is no pack with that name in registry r: "csi-rook 1.18.0""#,
            field: "spec.layers[3].pack"
        ) { $0.infra = $0.infra.replacing("version: 1.18.0", with: "version: 1.18.0, registry: r") },
        Mistake(
            "a pack for another layer", .packLayerMismatch,
            #"\#(infra), layer csi: the pack is for the add-on layer, not for the storage (CSI) layer: "web""#,
            field: "spec.layers[3].pack"
        ) {
            $0.infra = $0.infra.replacing("csi-rook, version: 1.18.0", with: "web, version: 1.0.0")
            $0.usesAddOn = false
        },
        Mistake(
            "a Kubernetes version that the system does not contain", .kubernetesNotInImage,
            #"\#(infra), layer k8s: the image of pack edge-native-byoi 2.1.0 contains only Kubernetes 1.33.5, 1.33.6: "#
                + "use one of these versions, or another image: "
                + #""edge-k8s 1.34.0""#,
            field: "spec.layers[1].pack"
        ) {
            $0.kubernetesInSystem = ["1.33.5", "1.33.6"]
            $0.infra = $0.infra.replacing("1.33.6", with: "1.34.0")
        },
        Mistake(
            "a probe without a path", .invalidProbe,
            "profile services 2.0.0, layer web: requires a path, whose value it is compared with",
            field: "spec.layers[0].readyToProceed[0].equals"
        ) {
            $0.addOn += "\n    readyToProceed: [{name: p, object: {apiVersion: v1, kind: Pod, name: x}, equals: 1}]"
        },
        Mistake(
            "a probe's API version", .invalidProbe,
            #"profile services 2.0.0, layer web: must be a version or group/version, such as apps/v1: "a/b/c""#,
            field: "spec.layers[0].readyToProceed[0].object.apiVersion"
        ) { $0.addOn += "\n    readyToProceed: [{name: p, object: {apiVersion: a/b/c, kind: Pod, name: x}}]" },
    ]

    static let ofContinuity = [
        Mistake(
            "another CNI", .networkPackChanged,
            #"\#(infra), layer cni: cannot change the network (CNI) pack of an existing cluster, which is "#
                + #"cni-calico: create another cluster to use a different one: "cni-flannel""#,
            field: "spec.layers[2].pack"
        ) { $0.infra = $0.infra.replacing("cni-calico, version: 3.30.0", with: "cni-flannel, version: 1.0.0") },
        Mistake(
            "another CSI", .storagePackChanged,
            #"\#(infra), layer csi: cannot change the storage (CSI) pack of an existing cluster, which is "#
                + #"csi-rook: create another cluster to use a different one: "csi-longhorn""#,
            field: "spec.layers[3].pack"
        ) { $0.infra = $0.infra.replacing("csi-rook, version: 1.18.0", with: "csi-longhorn, version: 1.0.0") },
        Mistake(
            "no storage layer any more", .storagePackChanged,
            "spec.profiles: cannot change the storage (CSI) pack of an existing cluster, which is csi-rook: create "
                + "another cluster to use a different one",
            field: "spec.profiles"
        ) { $0.infra = $0.infra.components(separatedAt: ["  - name: csi"])[0] },
        Mistake(
            "a downgrade", .kubernetesDowngrade,
            #"\#(infra), layer k8s: Kubernetes cannot be downgraded to an earlier minor version: the cluster runs "#
                + #"1.33.6: "1.32.9""#,
            field: "spec.layers[1].pack"
        ) { $0.infra = $0.infra.replacing("1.33.6", with: "1.32.9") },
        Mistake(
            "a skipped minor", .kubernetesMinorSkipped,
            #"\#(infra), layer k8s: Kubernetes must be upgraded one minor version at a time: the cluster runs "#
                + "1.33.6, and the project has no pack edge-k8s for 1.36, 1.37; `corbel profile upgrade infra` builds "
                + #"the images: "1.38.0""#,
            field: "spec.layers[1].pack"
        ) {
            $0.infra = $0.infra.replacing("1.33.6", with: "1.38.0")
            $0.changePacks = { $0.append($0[1].withVersion("1.38.0")) }
        },
        Mistake(
            "another DNS domain", .invalidConfiguration,
            #"\#(infra), layer k8s, cluster.config.clusterConfiguration.networking.dnsDomain: the domain of an "#
                + #"existing cluster cannot change: it is "cluster.local": "shop.local""#,
            field: "spec.layers[1].values"
        ) {
            $0.kubernetesValues = "cluster: {config: {clusterConfiguration: {networking: {dnsDomain: shop.local}}}}"
        },
    ]
}

extension String {
    /// Returns the text before the first separator, and then from each separator to the next.
    fileprivate func components(separatedAt separators: [String]) -> [String] {
        var remaining = self[...]
        var parts: [String] = []
        for separator in separators {
            guard let range = remaining.firstRange(of: separator) else { preconditionFailure("no \(separator)") }
            parts.append(String(remaining[..<range.lowerBound]))
            remaining = remaining[range.lowerBound...]
        }
        return parts + [String(remaining)]
    }
}

@Suite("Composition of profiles, and changes that a running cluster does not allow")
struct CompositionTests {
    @Test("Each mistake is reported as one problem with its text and field", arguments: Mistake.ofComposition)
    func reportsCompositionProblem(mistake: Mistake) {
        let errors = StackFixture().with(mistake.change).errors
        #expect(errors.map(\.description) == [mistake.text])
        #expect(errors.map(\.reason) == [mistake.reason])
        #expect(errors.map(\.field) == [mistake.field])
    }

    @Test("A running cluster rejects a change that a new cluster accepts", arguments: Mistake.ofContinuity)
    func rejectsChangeOfRunningCluster(mistake: Mistake) {
        let running = StackFixture().revision
        let changed = StackFixture().with(mistake.change)
        let errors = changed.with { $0.running = running }.errors
        #expect(errors.map(\.description) == [mistake.text])
        #expect(errors.map(\.reason) == [mistake.reason])
        #expect(errors.map(\.field) == [mistake.field])
        #expect(changed.problems == [])
    }

    @Test("A running cluster keeps its Kubernetes distribution")
    func keepsDistribution() throws {
        var running = try #require(StackFixture().revision)
        var layers = running.json["spec", "layers"]?.arrayValue ?? []
        layers[1]["pack"] = "edge-k3s"
        running.json["spec", "layers"] = .array(layers)
        let errors = StackFixture().with { $0.running = running }.errors
        #expect(errors.map(\.reason) == [.distributionChanged])
        #expect(errors.first?.message.contains("which is edge-k3s") == true)
    }

    @Test(
        "Other patches, also earlier ones, and upgrades by one minor version are allowed",
        arguments: ["1.33.5", "1.33.6", "1.34.0"])
    func allowsUpgrades(version: String) {
        let running = StackFixture().revision
        let fixture = StackFixture().with {
            $0.running = running
            $0.infra = $0.infra.replacing("1.33.6", with: version)
        }
        #expect(fixture.problems == [])
    }

    @Test("A cluster with some hosts on the next Kubernetes minor version can move there, but not back")
    func rejectsDowngradeAfterPartialUpgrade() {
        let running = StackFixture().revision
        func problems(_ version: String, newest: String) -> [String] {
            StackFixture().with {
                $0.running = running
                $0.newestKubernetes = SemanticVersion(newest)
                $0.infra = $0.infra.replacing("1.33.6", with: version)
            }.problems
        }
        let errors = problems("1.33.6", newest: "1.34.1")
        #expect(errors.count == 1 && errors[0].contains("has upgraded hosts to 1.34.1; resume it"))
        #expect(problems("1.34.0", newest: "1.34.1") == [])
        #expect(problems("1.33.6", newest: "1.33.9") == [])
        #expect(problems("1.35.0", newest: "1.34.1") == [], "the other hosts first go to 1.34")
    }

    @Test("A system may contain several versions of Kubernetes")
    func allowsSeveralKubernetesVersions() {
        #expect(StackFixture().with { $0.kubernetesInSystem = ["1.33.6", "1.34.0"] }.problems == [])
    }

    @Test("Two base profiles are rejected")
    func rejectsTwoBaseProfiles() {
        let fixture = StackFixture().with {
            $0.extraProfiles = [
                $0.infra.replacing("{name: infra}", with: "{name: other}").replacing("OSVALUES", with: "{}")
                    .replacing("K8SVALUES", with: "{}").replacing("CNIVALUES", with: "{}")
            ]
            $0.cluster["spec", "profiles"] = [
                ["name": "infra", "version": "1.0.0"], ["name": "other", "version": "1.0.0"],
            ]
        }
        #expect(fixture.problems.first?.hasSuffix("this one has infra 1.0.0, other 1.0.0") == true)
        #expect(fixture.errors.filter { $0.reason == .duplicateLayer }.count == 4)
    }

    @Test("A full profile has both infrastructure and add-on layers")
    func resolvesFullProfile() {
        let fixture = StackFixture().with {
            $0.infra =
                $0.infra.replacing("type: infra", with: "type: full")
                + "\n  - {name: app, type: addon, pack: {name: web, version: 1.0.0}}"
            $0.usesAddOn = false
        }
        #expect(fixture.revision?.layers.map(\.name) == ["os", "k8s", "cni", "csi", "app"], "\(fixture.problems)")
    }
}
