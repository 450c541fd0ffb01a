import APIMachinery
import ArgumentParser
import Bundles
import CorbelAPI
import Planning
import Profiles
import Reports
import Revisions

extension ClusterCommand {
    /// For the agent, which reads no YAML.
    struct Definition: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Print the definition of a locally managed cluster as JSON.", shouldDisplay: false)

        @Argument(help: "The file, or - for standard input.")
        var file: String

        func run(in context: CommandContext) async throws -> Int32 {
            context.terminal.writeResult(try await context.clusterDefinition(file).encodedText + "\n")
            return 0
        }
    }
}

extension CommandContext {
    /// Reads one EdgeCluster and its Secrets. They lose their project, since that of the site's hosts applies.
    func clusterDefinition(_ path: String) async throws -> JSONValue {
        var objects = try await manifests([path]).map(\.object)
        for index in objects.indices { objects[index].json["metadata", "namespace"] = nil }
        let secrets = objects.filter { $0.groupKind == Secret.groupKind }
        let others = objects.filter { $0.groupKind != Secret.groupKind }
        guard others.count == 1, others[0].groupKind == EdgeCluster.groupKind else {
            throw UserFacingError(
                "a definition has one EdgeCluster and its Secrets, not \(objects.map(\.kind).joined(separator: ", "))",
                hint: "use cluster.yaml of `corbel cluster export`; profiles and packs belong in the bundle")
        }
        let problems: [String] =
            Self.schemaProblems(of: others[0], EdgeCluster.definition)
            + secrets.flatMap { Self.schemaProblems(of: $0, Secret.definition) }
        guard problems.isEmpty else {
            throw UserFacingError(
                "the definition is invalid", problems: problems, hint: "see docs/reference/api.md for the fields")
        }
        return ["cluster": others[0].json, "secrets": .array(secrets.map(\.json))]
    }

    /// Returns what every hub would refuse, whichever hosts and profiles it has. It repeats no value of a Secret.
    private static func schemaProblems(of object: Unstructured, _ kind: ResourceDefinition) -> [String] {
        var placed = object
        placed.namespace = "default"
        placed.json["status"] = nil
        let pruned = kind.prune(placed)
        var errors = pruned.unknownFields.map { field -> FieldError in
            let advice = field.similar.first.map { "; did you mean \($0)?" } ?? ""
            return FieldError.forbidden(field.path, "unknown field\(advice)")
        }
        errors += kind.validate(kind.applyDefaults(to: pruned.object))
        if kind.groupKind == Secret.groupKind { errors = errors.map { FieldError($0.reason, $0.field, $0.detail) } }
        let (given, served) = (object.json["apiVersion"]?.stringValue ?? "", kind.groupVersion.description)
        if given != served { errors.append(.notSupported("apiVersion", .string(given), supported: [served])) }
        return errors.map { "\(object.kind) \(object.name): \($0)" }
    }
}

extension BundleContents {
    /// Throws if a hub that has only this bundle would refuse the profiles, values or variables of a definition. What
    /// a technician can choose at the site may be missing. Charts are not rendered.
    func check(definition: JSONValue) throws {
        let cluster = EdgeCluster.definition.applyDefaults(to: Unstructured(json: definition["cluster"] ?? [:]))
        let secrets = (definition["secrets"]?.arrayValue ?? []).map { Secret(json: $0) }
        let sample = SampleCluster(completing: EdgeCluster(cluster), profiles: profiles)
        let input = ResolutionInput(cluster: sample.cluster, profiles: sample.profiles, packs: packs, secrets: secrets)
        guard case .invalid(let problems) = ProfileResolver().resolve(input) else { return }
        throw UserFacingError(
            "the cluster \(cluster.name) does not fit the bundle", problems: problems.map(\.description),
            hint: "correct the definition, or create a bundle with its profiles")
    }
}
