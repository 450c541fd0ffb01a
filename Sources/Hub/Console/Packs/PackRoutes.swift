import CorbelAPI
import Effects
import Operations
import Planning
import WebUI

/// The pages below `/packs`.
enum PackRoutes {
    static let all: [Route] = [
        .page("/packs") { try await PackListPage($0) },
        .form(ConsolePath.packUpload, page: PackUpload.page, submit: PackUpload.submit),
        .form(ConsolePath.bundleUpload, page: BundleUpload.page, submit: BundleUpload.submit),
        .page("/packs/:project/:name") { try await PackPage($0) },
        .action("/packs/:project/:name/import", importPack),
    ]

    private static func importPack(_ context: PageContext) async throws -> Outcome {
        let name = try context.form.required("registry")
        let registry = try await context.read(PackRegistry.self, in: context.parameter("project"), name: name)
        var reference = PackReference()
        reference.name = context.parameter("name")
        reference.version = context.form["version"]
        reference.registry = name
        let pack = try await context.planning.importPack(reference, from: registry, client: context.client)
        return .redirect(ConsolePath.pack(pack), notice: "The pack \(pack.packName) \(pack.version) is imported.")
    }
}

extension ConsolePath {
    static let packUpload = "/packs/upload"
    static let bundleUpload = "/packs/bundle"

    static func pack(_ project: String, _ name: String, version: String, registry: String?) -> String {
        var pairs = [(name: "version", value: version)]
        if let registry { pairs.append((name: "registry", value: registry)) }
        return of(["packs", project, name]) + "?" + FormEncoding.encode(pairs)
    }

    static func pack(_ pack: Pack) -> String {
        Self.pack(pack.namespace, pack.packName, version: pack.version, registry: pack.registry)
    }

    static func packOrProfile(_ object: Unstructured) -> String {
        object.hasKind(Pack.groupKind) ? pack(Pack(object)) : profile(object)
    }
}
