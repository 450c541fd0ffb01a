import APIMachinery
import CorbelAPI
import Distributions
import Revisions
import YAML

/// Validates a single profile, independently of any cluster.
struct ProfileValidation {
    private let profile: ClusterProfile
    private let title: String
    private let declared: Set<String>
    private let parse: ProfileResolver.Parser
    private var problems = ProblemList()

    init(_ profile: ClusterProfile, parse: @escaping ProfileResolver.Parser) {
        self.profile = profile
        self.parse = parse
        title = ProfileSource(profile).title
        declared = Set(profile.variables.map(\.name))
    }

    /// - Parameter patternSteps: The remaining budget of steps for matching regexes.
    mutating func run(patternSteps: inout Int) -> [ProfileProblem] {
        if SemanticVersion(profile.version) == nil {
            let message = "must be a semantic version such as 1.2.3 or 1.2.3-rc.1, without a leading v"
            report(.invalidVersion, value: .string(profile.version), field: "spec.version", message)
        }
        checkOrder()
        checkDuplicates()
        for (index, layer) in profile.layers.enumerated() { check(layer, field: "spec.layers[\(index)]") }
        for (index, variable) in profile.variables.enumerated() {
            problems.append(
                contentsOf: VariableValidation.problems(
                    of: variable, profile: title, field: "spec.variables[\(index)]", patternSteps: &patternSteps))
        }
        return problems.listed
    }

    /// Checks the order of the layers, and which layers the profile's type requires and allows.
    private mutating func checkOrder() {
        guard let type = profile.type else {
            let message =
                "must be one of " + ClusterProfile.ProfileType.allCases.map(\.rawValue).joined(separator: ", ")
            let value = profile.json[path: ClusterProfile.fields.type.path]
            return report(.composition, value: value, field: "spec.type", message)
        }
        var previous: ProfileLayer?
        for (index, layer) in profile.layers.enumerated() {
            let field = "spec.layers[\(index)].type"
            if !isAllowed(layer.type, in: type) {
                let message = "a profile of type \(type.rawValue) must not have a layer of type \(layer.type.rawValue)"
                report(.layerNotAllowed, layer: layer, value: .string(layer.type.rawValue), field: field, message)
            }
            if let previous, layer.type < previous.type {
                let message =
                    "layers must be in the order os, k8s, cni, csi, addon: \(layer.type.rawValue) comes after "
                    + "\(previous.type.rawValue) (layer \(previous.name))"
                report(.layersOutOfOrder, layer: layer, value: .string(layer.type.rawValue), field: field, message)
            } else if let previous, layer.type == previous.type, layer.type.isInfrastructure {
                let message = "a profile can have only one \(layer.type.title) layer, which is \(previous.name)"
                report(.duplicateLayer, layer: layer, value: .string(layer.type.rawValue), field: field, message)
            }
            previous = layer
        }
        checkRequired(type)
    }

    private func isAllowed(_ layer: LayerType, in type: ClusterProfile.ProfileType) -> Bool {
        switch type {
        case .infra: layer.isInfrastructure
        case .addOn: !layer.isInfrastructure
        case .full: true
        }
    }

    /// Storage is the only infrastructure layer that a cluster can do without.
    private mutating func checkRequired(_ type: ClusterProfile.ProfileType) {
        guard type != .addOn else { return }
        for required in [LayerType.os, .k8s, .cni] where !profile.layers.contains(where: { $0.type == required }) {
            let message = "a profile of type \(type.rawValue) must have a layer of type \(required.rawValue)"
            report(.layerMissing, field: "spec.layers", message)
        }
    }

    private mutating func checkDuplicates() {
        var names: Set<String> = []
        for (index, layer) in profile.layers.enumerated() {
            if !names.insert(layer.name).inserted {
                let message = "the profile already has a layer with this name"
                report(
                    .duplicateLayer, layer: layer, value: .string(layer.name), field: "spec.layers[\(index)].name",
                    message)
            }
        }
    }

    private mutating func check(_ layer: ProfileLayer, field: String) {
        checkPack(layer, field: "\(field).pack")
        checkText(layer.values, of: layer, place: "values", field: "\(field).values") { (template) throws(YAMLError) in
            [try template.singleObject()]
        }
        for (index, manifest) in layer.manifests.enumerated() {
            if manifest.blob != nil {
                let message = "only packs can refer to blobs: put the text into content"
                report(.invalidManifest, layer: layer, field: "\(field).manifests[\(index)].blob", message)
            }
            let contentField = "\(field).manifests[\(index)].content"
            checkText(manifest.content, of: layer, place: "manifest \(manifest.name)", field: contentField) {
                template in
                template.documents.map(\.value)
            }
        }
        for (index, probe) in layer.readyToProceed.enumerated() {
            check(probe, of: layer, field: "\(field).readyToProceed[\(index)]")
        }
        for (index, policy) in layer.volumeSnapshots.enumerated() {
            check(policy, of: layer, field: "\(field).volumeSnapshots[\(index)]")
        }
    }

    private mutating func checkPack(_ layer: ProfileLayer, field: String) {
        guard let pack = layer.pack else {
            if layer.type.isInfrastructure {
                report(
                    .packMissing, layer: layer, field: field, "a layer of type \(layer.type.rawValue) must have a pack")
            } else if layer.manifests.isEmpty {
                report(.packMissing, layer: layer, field: field, "an add-on layer must have a pack or manifests")
            } else if !layer.presets.isEmpty {
                report(.packMissing, layer: layer, field: field, "a layer with presets must have a pack")
            }
            return
        }
        guard layer.type == .k8s else { return }
        let installer = Distributions.ofPack(pack.name)
        if installer == nil {
            let known = Distributions.all.map { $0.packName }.joined(separator: " or ")
            report(
                .unknownDistribution, layer: layer, value: .string(pack.name), field: "\(field).name",
                "must be \(known): hosts cannot install any other Kubernetes")
        }
        let problems =
            installer?.problems(kubernetesVersion: pack.version.withoutBuildNumber, values: [:]).map(\.detail) ?? []
        let notAVersion = "a Kubernetes version must be a semantic version such as 1.33.6"
        for message in SemanticVersion(pack.version) == nil ? [notAVersion] : problems {
            report(.invalidVersion, layer: layer, value: .string(pack.version), field: "\(field).version", message)
        }
    }

    private mutating func checkText(
        _ text: String, of layer: ProfileLayer, place: String, field: String,
        trees: (MacroTemplate) throws(YAMLError) -> [JSONValue]
    ) {
        do throws(YAMLError) {
            for tree in try trees(try parse(text)) {
                for (path, expression) in MacroTemplate.expressions(in: tree) where !problems.isFull {
                    check(expression, of: layer, at: path, in: place, field: field)
                }
            }
        } catch {
            report(.invalidYAML, layer: layer, path: "\(place), line \(error.line)", field: field, error.message)
        }
    }

    private mutating func check(
        _ expression: String, of layer: ProfileLayer, at path: ValuePath, in place: String, field: String
    ) {
        guard let (reason, message) = problem(of: expression) else { return }
        report(
            reason, layer: layer, path: place == "values" ? path.description : "\(place): \(path)",
            value: .string(MacroText.written(expression)), field: field, message)
    }

    private func problem(of expression: String) -> (ProfileProblem.Reason, String)? {
        do throws(MacroPipeline.Failure) {
            for case .variable(let name) in try MacroPipeline(expression).references where !declared.contains(name) {
                let known = declared.isEmpty ? "none" : declared.sorted().joined(separator: ", ")
                return (.undeclaredVariable, "the profile declares no variable \(name); it declares \(known)")
            }
            return nil
        } catch {
            return (.unknownMacro, error.message)
        }
    }

    private mutating func check(_ probe: ReadinessProbe, of layer: ProfileLayer, field: String) {
        if GroupVersion(apiVersion: probe.apiVersion) == nil {
            let message = "must be a version or group/version, such as apps/v1"
            report(
                .invalidProbe, layer: layer, value: .string(probe.apiVersion), field: "\(field).object.apiVersion",
                message)
        }
        if let path = probe.path, path.contains(where: { "{}[]$*".contains($0) }) {
            let message = "must be names and indexes between dots, such as status.pools.0.state, and not JSONPath"
            report(.invalidProbe, layer: layer, value: .string(path), field: "\(field).path", message)
        }
        if probe.equals != nil, probe.path == nil {
            report(
                .invalidProbe, layer: layer, field: "\(field).equals",
                "requires a path, whose value it is compared with")
        }
        if !probe.notIn.isEmpty, probe.path == nil || probe.equals != nil {
            report(.invalidProbe, layer: layer, field: "\(field).notIn", "requires a path, and excludes equals")
        }
        if probe.objectName != nil, !probe.selector.isEmpty {
            report(.invalidProbe, layer: layer, field: "\(field).object.selector", "must not be set with a name")
        }
        if probe.objectName == nil, probe.path == nil, probe.condition == nil {
            report(.invalidProbe, layer: layer, field: field, "must have object.name, a condition or a path")
        }
        check(selector: probe.selector, .invalidProbe, of: layer, field: "\(field).object.selector")
    }

    private mutating func check(_ policy: VolumeSnapshotPolicy, of layer: ProfileLayer, field: String) {
        if let interval = policy.interval, interval < VolumeSnapshotPolicy.minimumInterval {
            report(
                .invalidSnapshotPolicy, layer: layer, value: .string(interval.goNotation), field: "\(field).interval",
                "must be at least \(VolumeSnapshotPolicy.minimumInterval.goNotation)")
        }
        if policy.interval == nil, !policy.beforeUpdate {
            let message = "would take no snapshots: set an interval, or beforeUpdate"
            report(.invalidSnapshotPolicy, layer: layer, field: field, message)
        }
        check(selector: policy.selector, .invalidSnapshotPolicy, of: layer, field: "\(field).selector")
    }

    private mutating func check(
        selector: String, _ reason: ProfileProblem.Reason, of layer: ProfileLayer, field: String
    ) {
        guard (try? LabelSelector(parsing: selector)) == nil else { return }
        report(reason, layer: layer, value: .string(selector), field: field, "must be a label selector, such as app=db")
    }

    private mutating func report(
        _ reason: ProfileProblem.Reason, layer: ProfileLayer? = nil, path: String? = nil, value: JSONValue? = nil,
        field: String, _ message: String
    ) {
        problems.append(
            ProfileProblem(
                reason, profile: title, layer: layer?.name, path: path, value: value, field: field, message))
    }
}
