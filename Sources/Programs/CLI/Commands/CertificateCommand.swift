import Administration
import ArgumentParser
import CorbelAPI

/// `corbel certificate`: shows and sets the certificates that the hub presents.
struct CertificateCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "certificate", abstract: "Show the hub's certificates, or give it one that browsers trust.",
        discussion: """
            Hosts and kubeconfigs trust only the hub's CA, so the hub always presents its own certificate under the \
            names in --tls-san. A custom certificate needs another DNS name that leads to the hub.

              corbel certificate set --chain fullchain.pem --key privkey.pem
            """, subcommands: [Show.self, Replace.self, Reset.self])

    struct Show: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show which certificate the hub presents for which names.",
            discussion: "  corbel certificate show")

        @OptionGroup var options: GlobalOptions

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.showCertificates(options) { try await $0.certificates() }
        }
    }

    struct Replace: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "set", abstract: "Present a custom certificate for the names that the hub's own lacks.",
            discussion: """
                It takes effect without a restart, on all hubs of a store within ten seconds. The hub does not renew \
                it; run the command again with each new certificate.

                  corbel certificate set --chain fullchain.pem --key privkey.pem
                """)

        @OptionGroup var options: GlobalOptions

        @Option(
            help: ArgumentHelp("The certificate and then its intermediate CAs, as PEM.", valueName: "file"),
            completion: .file())
        var chain: String

        @Option(help: ArgumentHelp("The unencrypted private key, as PEM.", valueName: "file"), completion: .file())
        var key: String

        func run(in context: CommandContext) async throws -> Int32 {
            let chain = try await context.text(ofFile: self.chain)
            let key = try await context.text(ofFile: self.key)
            return try await context.showCertificates(options) { try await $0.setCertificate(chain: chain, key: key) }
        }
    }

    struct Reset: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Delete the custom certificate, and present only the hub's own.",
            discussion: "  corbel certificate reset")

        @OptionGroup var options: GlobalOptions

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.showCertificates(options) { try await $0.resetCertificate() }
        }
    }
}

extension CommandContext {
    fileprivate func showCertificates(
        _ options: GlobalOptions, after request: (AdministrationClient) async throws -> ServingCertificates
    ) async throws -> Int32 {
        let certificates = try await connected(options) { try await request($0.administration) }
        var table = TextTable(["Certificate", "Names", "Issuer", "Expires"], [certificates.own.row("hub")])
        if let custom = certificates.custom { table.rows.append(custom.row("custom")) }
        terminal.writeResult(options.output.render(certificates.json, text: table.text))
        return 0
    }
}

extension CertificateSummary {
    fileprivate func row(_ label: String) -> [String] {
        let names = self.names.isEmpty ? "<none>" : self.names.joined(separator: ",")
        return [label, names, self.issuer, self.notAfter?.rfc3339 ?? ""]
    }
}
