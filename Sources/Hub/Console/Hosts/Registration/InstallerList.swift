import ContentStore
import CorbelAPI
import HTML
import OCI
import RegistryClient
import Revisions
import WebUI

/// The installers in a project's registry, and their download.
struct InstallerList: Sendable {
    private static let limit = 10

    private let project: String
    private var installers: [StoredInstaller] = []

    init(in project: String, _ context: PageContext) async throws {
        self.project = project
        let registry = context.registry
        let names = try await context.unlessForbidden(else: []) {
            try await registry.tags(in: .installers(of: project))
        }
        for name in names.reversed().prefix(Self.limit) {
            if let installer = try await registry.installer(name, of: project) { installers.append(installer) }
        }
    }

    static func download(_ context: PageContext) async throws -> Outcome {
        let (project, registry) = (try context.registrationProject(), context.registry)
        guard let installer = try await registry.installer(context.parameter("name"), of: project) else {
            throw StatusError(.notFound, "the project has no such installer")
        }
        let stream = try await registry.readBlob(installer.file.digest, in: .installers(of: project), from: 0)
        return .download(name: installer.fileName, length: installer.file.size) { _ in
            try await stream.nextChunk() ?? []
        }
    }

    var isEmpty: Bool { installers.isEmpty }

    var html: HTML {
        guard isEmpty else {
            return HTML([.paragraph("One installer serves any number of machines and sites.")] + installers.map(row))
        }
        let text =
            "This project has no installer yet. Make one on a Linux machine, in the directory of Corbel's release, "
            + "with the key that signs your images. `docs/how-to/prepare-hosts.md` lists the tools that this needs."
        let commands = """
            podman build --tag localhost/installer --file packaging/recipes/installer.Containerfile packaging/recipes
            corbel image build --from containers-storage:localhost/installer --name installer --version 1.0.0 \\
                --key bundle.key --no-push
            corbel image iso --system installer-1.0.0.img --out installer-1.0.0.iso --push -n \(project)
            """
        return HTML([.paragraph(text), .codeBlock(commands)])
    }

    private func row(_ installer: StoredInstaller) -> HTML {
        let path = ConsolePath.of(["registration", "installers", project, installer.name])
        let facts = "\(ByteCount.text(installer.file.size)), SHA-256 `\(installer.file.digest.hexadecimal)`"
        return HTML("div", .class("installer")) {
            HTML.button(installer.fileName, link: path, icon: .download)
            HTML.detail(facts)
        }
    }
}
