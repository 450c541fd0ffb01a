import APIMachinery
import APIServer
import ContentStore
import CorbelAPI
import OCI

/// Requires that the content of a pack is at hand, and that the manifests of a profile are in the profile itself.
struct PackAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [Pack.groupKind, ClusterProfile.groupKind]
    let registry: any ContentSource

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        guard request.old?.spec != request.object.spec else { return request.object }
        // The schema bounds the number of blobs to look up.
        try request.definition.requireValid(request.object, old: request.old)
        let isPack = request.object.hasKind(Pack.groupKind)
        let errors =
            isPack ? try await problems(of: Pack(request.object)) : problems(of: ClusterProfile(request.object))
        guard errors.isEmpty else { throw request.invalid(errors) }
        return request.object
    }

    func warnings(_ request: AdmissionRequest) -> [String] {
        guard request.object.hasKind(Pack.groupKind), let old = request.old.map({ Pack($0) }),
            old.layer == .os || old.layer == .k8s, old.values.contains("@sha256:"),
            !Pack(request.object).values.contains("@sha256:")
        else { return [] }
        return [
            "spec.values: the pack \(old.name) no longer names its image by digest; to change a setting, keep the "
                + "pack as `corbel image` wrote it, and put the setting into the values of a profile's layer"
        ]
    }

    private func problems(of pack: Pack) async throws -> [FieldError] {
        var problems: [FieldError] = []
        var blobs = pack.charts.enumerated().map { ("spec.charts[\($0.offset)].archive", $0.element.archive) }
        for (index, manifest) in pack.manifests.enumerated() {
            if manifest.has(\.content) == (manifest.blob != nil) {
                problems.append(
                    .invalid("spec.manifests[\(index)]", .string(manifest.name), "needs either content or blob"))
            }
            if let blob = manifest.blob { blobs.append(("spec.manifests[\(index)].blob", blob)) }
        }
        for (field, blob) in blobs {
            guard let digest = Digest(blob.digest) else { continue }
            if try await registry.size(ofBlob: digest, in: .content(of: pack.namespace)) == Int64(blob.size) {
                continue
            }
            let detail =
                "the project has no such blob of \(blob.size) bytes; for an exported pack, run `corbel apply -f "
                + "DIRECTORY/packs.yaml` first, and for any other, `corbel pack push`"
            problems.append(.invalid(field, .string(blob.digest), detail))
        }
        return problems
    }

    private func problems(of profile: ClusterProfile) -> [FieldError] {
        var problems: [FieldError] = []
        for (position, layer) in profile.layers.enumerated() {
            for (index, manifest) in layer.manifests.enumerated() {
                let field = "spec.layers[\(position)].manifests[\(index)]"
                if manifest.blob != nil {
                    problems.append(.forbidden("\(field).blob", "only packs have blobs; use content, or push a pack"))
                } else if !manifest.has(\.content) {
                    problems.append(.required("\(field).content"))
                }
            }
        }
        return problems
    }
}
