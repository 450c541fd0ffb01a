import Bundles
import ContentStore
import CorbelAPI
import Effects
import EffectsLinux
import Helm
import Kubeconfig
import OCI
import Packs
import Planning
import RegistryClient
import Reports
import Workers

extension CommandContext {
    /// Makes a pack of whatever `source` is.
    ///
    /// - Parameters:
    ///   - name: Required for manifests, which have none.
    ///   - version: Likewise.
    ///   - hub: Selects the connection for a URL with the hub's address.
    func packDraft(from source: String, name: String?, version: String?, hub: GlobalOptions) async throws -> PackDraft {
        if source.hasPrefix("oci://") { return try await pulledDraft(source, hub: hub) }
        let (path, commands) = (absolute(source), SubprocessRunner())
        if source != "-", try await files.entry(at: path) == nil {
            throw UserFacingError("\(source): no such file or directory", hint: "check the path")
        }
        if source.hasSuffix(".tgz") || source.hasSuffix(".tar.gz") {
            let package = try await files.read(path, limit: Chart.sizeLimit)
            return try await PackDraft(archive: package, workers: .inProcess)
        }
        let names = Set(((try? await files.list(path)) ?? []).map(\.name))
        if names.contains(PalettePack.marker) {
            return try await PalettePack(directory: path, files: files, commands: commands).draft()
        }
        if names.contains("Chart.yaml") {
            let package = try await Helm.installed.package(directory: path)
            return PackDraft(chart: try await Chart(normalizing: package, commands: commands))
        }
        guard let name, let version else {
            throw UserFacingError(
                "\(source) is neither a chart nor a Palette pack", hint: "pass --name and --pack-version")
        }
        let isPlain = names.isDisjoint(with: ["kustomization.yaml", "kustomization.yml", "Kustomization"])
        let found = isPlain ? try await manifests([source], isStrict: false) : try await kustomized(source)
        return PackDraft(name: name, version: version, objects: try Manifest.objectsOfPack(found))
    }

    private func pulledDraft(_ url: String, hub: GlobalOptions) async throws -> PackDraft {
        guard let image = ImageReference(String(url.dropFirst("oci://".count)).replacing("+", with: "_")),
            image.digest != nil || image.tag != "latest"
        else { throw UserFacingError("\(url) must be oci://REGISTRY/REPOSITORY:VERSION, or end in a digest") }
        progress.status("pulling \(image)")
        defer { progress.end() }
        func pull(from source: any ContentSource) async throws -> PackDraft {
            try await PackDraft.pull(
                image.manifest.description, of: image.repository, from: source, workers: .inProcess)
        }
        guard let server = try? await kubeconfigs.load(hub.kubeconfig).context(hub.context).server,
            image.isServed(by: server)
        else { return try await pull(from: try await upstreamRegistries()(image)) }
        return try await connected(hub) { try await pull(from: $0.registry) }
    }

    private func kustomized(_ source: String) async throws -> [Manifest] {
        // Remote bases need the user's proxy and Git configuration.
        let inherited = Command.plainEnvironment.merging(environment) { $1 }
        for (program, verb) in [("kustomize", "build"), ("kubectl", "kustomize")] {
            let command = Command(
                program, [verb, absolute(source)], environment: inherited, outputLimit: Manifest.fileLimit,
                timeout: .seconds(300))
            do {
                let result = try await SubprocessRunner().run(command)
                guard result.isSuccess, !result.isTruncated else {
                    let reason = result.isTruncated ? "it prints more than 16 MiB" : result.failureReason
                    throw UserFacingError("\(program) \(verb) \(source) failed: \(reason)")
                }
                return try Manifest.parse(String(repairing: result.output), file: source)
            } catch let error as EffectError where error.code == .notFound {
                continue
            }
        }
        throw UserFacingError("\(source) is a kustomization", hint: "install kustomize or kubectl to build it")
    }
}
