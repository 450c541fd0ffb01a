import Bundles
import ContentStore
import CorbelAPI
import HTML
import KubeClient
import OCI
import Operations
import RegistryClient
import Revisions
import WebUI

/// The installers in a project's registry, and their download.
struct InstallerList: Sendable {
    private static let limit = 10

    private let project: String
    /// The newest first.
    let installers: [StoredInstaller]

    init(in project: String, _ context: PageContext) async throws {
        self.project = project
        let registry = context.registry
        installers = try await context.unlessForbidden(else: []) {
            let keys = try await context.client.imageKeys(of: project)
            return Array(
                try await registry.installers(of: project).filter { $0.isTrusted(by: keys) }.prefix(Self.limit))
        }
    }

    static func download(_ context: PageContext) async throws -> Outcome {
        let (project, registry) = (try context.registrationProject(), context.registry)
        guard let installer = try await registry.installer(context.parameter("name"), of: project),
            installer.isTrusted(by: try await context.client.imageKeys(of: project))
        else {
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
            let text = "The third step adds your settings to an installer. These links give one that knows no hub."
            return HTML([.paragraph(text)] + installers.map(row))
        }
        let text =
            "This project has no signed installer yet. On the hub's machine, this command adds one, with an OS image, "
            + "Kubernetes and a profile. Without internet access, add `--from` and the release's starter bundle."
        let commands = "corbel init -n \(project)"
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
