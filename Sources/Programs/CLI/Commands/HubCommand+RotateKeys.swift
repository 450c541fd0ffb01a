import Administration
import ArgumentParser
import CorbelAPI
import Effects

extension HubCommand {
    /// `corbel hub rotate-keys`.
    struct RotateKeys: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "rotate-keys", abstract: "Replace the hub's CA and the key that signs its revisions.",
            discussion: """
                With --start, the hub announces a new CA, and each host that connects trusts it beside the old one. \
                With --finish, the hub uses the new keys, and hosts drop the old ones. Each step interrupts the hub \
                for some seconds; sites keep running. Without a step, the command shows which sites are awaited.

                An abandoned site follows the hub when it returns. Until then, it trusts whoever has the old keys.

                  corbel hub rotate-keys --start
                  corbel hub rotate-keys --ca-out ca.pem      # for the users' kubeconfigs
                  corbel hub rotate-keys --finish --abandon shops/berlin
                """)

        @OptionGroup var options: GlobalOptions

        @Flag(help: "Announce a new CA.")
        var start = false

        @Flag(help: "Switch to the new keys.")
        var finish = false

        @Option(help: ArgumentHelp("Clusters, or hosts without one, not to wait for.", valueName: "project/name,..."))
        var abandon: [String] = []

        @Flag(help: "Finish although the hub knows of no backup with the new keys.")
        var withoutBackup = false

        @Option(help: ArgumentHelp("Save the CAs that clients have to trust.", valueName: "file"), completion: .file())
        var caOut: String?

        func validate() throws {
            guard !(start && finish) else { throw ValidationError("pass either --start or --finish") }
            guard finish || abandon.isEmpty && !withoutBackup else {
                throw ValidationError("--abandon and --without-backup: require --finish")
            }
        }

        func run(in context: CommandContext) async throws -> Int32 {
            let status = try await context.connected(options) { connection in
                let hub = connection.administration
                guard finish else { return start ? try await hub.startKeyRotation() : try await hub.keys() }
                let abandoned = abandon.flatMap { $0.split(separator: ",") }.map(String.init)
                return try await hub.finishKeyRotation(abandoning: abandoned, requiresBackup: !withoutBackup)
            }
            if let caOut {
                try await context.files.writeDurably(context.absolute(caOut), Array(status.caBundle.utf8), mode: 0o644)
            }
            context.terminal.writeResult(options.output.render(status.json, text: text(of: status)))
            return 0
        }

        private func text(of status: KeyRotationStatus) -> String {
            guard let started = status.startTime else {
                let state = finish ? "The hub is switching to its new keys." : "No rotation is in progress."
                let next = finish ? "Make a backup, and build your installers again.\n" : ""
                return "\(state) Its CA expires at \(status.expires?.rfc3339 ?? "").\n" + next
            }
            let awaited =
                status.awaited.isEmpty
                ? "Every host trusts the new CA.\n"
                : "These do not trust the new CA yet:\n" + status.awaited.map { "    \($0)\n" }.joined()
            return "The rotation started at \(started.rfc3339). " + awaited
                + "Give users both CAs (--ca-out) and new client certificates, copy the hub's admin.kubeconfig again,\n"
                + "make a backup, and then run `corbel hub rotate-keys --finish`.\n"
        }
    }
}
