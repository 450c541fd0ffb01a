import ArgumentParser

/// The options of every command that connects to a server.
struct GlobalOptions: ParsableArguments, Sendable {
    @Option(
        help: ArgumentHelp(
            """
            The kubeconfig to use. (default: $CORBEL_KUBECONFIG, then $KUBECONFIG, then \
            ~/.kube/config, then /var/lib/corbel/admin.kubeconfig)
            """, valueName: "file"),
        completion: .file())
    var kubeconfig: String?

    @Option(help: "The kubeconfig's context to use. (default: its current context)")
    var context: String?

    @Option(name: [.short, .long], help: "The namespace (project). (default: the context's, or `default`)")
    var namespace: String?

    @Option(name: [.short, .long], help: "The output format.")
    var output = OutputFormat.table

    func validate() throws {
        // Otherwise an unset shell variable would select all namespaces.
        guard namespace != "" else { throw ValidationError("--namespace: must not be empty") }
    }
}
