import APIMachinery
import ArgumentParser
import CorbelAPI
import Effects
import HostRegistration
import HubSync
import KubeClient
import Operations
import PKI
import Reports
import ResourceClient

extension Host {
    struct ReplaceImageKey: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "replace-image-key", abstract: "Have a project's hosts trust another key for images.",
            discussion: """
                Hosts keep running what they have, but install nothing more that the old key has signed. So build the \
                OS, Kubernetes and agent images and the installer with the new key first, and roll them out right \
                afterwards. A host that is offline follows when it returns within a year. Repeat the command to see \
                which hosts still trust the old key; it exits with 1 while there are any.

                  corbel host replace-image-key --old signing.key --new next.key
                """)

        @OptionGroup var options: GlobalOptions

        @Option(help: ArgumentHelp("The private key to withdraw.", valueName: "file"), completion: .file())
        var old: String

        @Option(help: ArgumentHelp("The private key that takes its place.", valueName: "file"), completion: .file())
        var new: String

        @Flag(name: .shortAndLong, help: "Do not ask for confirmation if clusters use these hosts.")
        var yes = false

        func run(in context: CommandContext) async throws -> Int32 {
            guard let signer = try await context.signer(old), let next = try await context.signer(new)?.verifier,
                try signer.verifier != next
            else { throw UserFacingError("--old and --new are the same key") }
            var replacement = ImageKeyReplacement(key: try next.pem.text)
            replacement.signature = try signer.sign(replacement.signedBytes)
            let withdrawn = try signer.verifier
            let request = HostRequest.replaceKey(
                replacement, id: context.random.uuid(), expires: context.time.now + .seconds(365 * 86_400))
            let pending = try await context.connected(options) { connection in
                let client = connection.client
                let project = connection.namespace
                let all = try await client.list(EdgeHost.self, namespace: project)
                let hosts = all.filter {
                    !$0.isRevoked && $0.inventory.imageKeys.contains(withdrawn.keyID)
                }
                try await confirm(for: hosts, context)
                let known = try await client.imageKeys(of: project)
                if try known.contains(withdrawn.pem.text) {
                    try await client.addImageKey(next.pem.text, replacing: withdrawn.pem.text, to: project)
                } else if try hosts.isEmpty && !known.contains(next.pem.text)
                    && !all.contains(where: { $0.inventory.imageKeys.contains(next.keyID) })
                {
                    throw UserFacingError("neither the project \(project) nor any of its hosts trusts \(old)")
                }
                for host in hosts { _ = try await client.amend(host.key, by: "corbel") { _ in request.patch } }
                return hosts
            }
            let rows = pending.map { [$0.name, $0.request(.replaceKey)?.response ?? "requested"] }
            let text =
                rows.isEmpty ? "no host trusts the old key\n" : TextTable(["Trusts the old key", "State"], rows).text
            context.terminal.writeResult(options.output.render(["pending": JSONValue(pending.map(\.name))], text: text))
            return pending.isEmpty ? 0 : 1
        }

        private func confirm(for hosts: [EdgeHost], _ context: CommandContext) async throws {
            let clusters = Set(hosts.compactMap { $0.consumerCluster }).sorted()
            guard !clusters.isEmpty, !yes else { return }
            context.progress.event(
                "until they run images with the new signature, these clusters can neither add a host, nor replace one "
                    + "with a spare, nor revert to an older image: \(clusters.joined(separator: ", "))")
            guard context.terminal.isInteractive, try await context.confirm("Withdraw the key?") else {
                throw UserFacingError(
                    "the key was kept for \(clusters.joined(separator: ", "))",
                    hint: "build those images first, and then pass --yes")
            }
        }
    }
}
