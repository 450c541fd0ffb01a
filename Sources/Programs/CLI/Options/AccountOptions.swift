import ArgumentParser

/// The options of the commands about a tenant's users and their credentials.
struct AccountOptions: ParsableArguments, Sendable {
    @OptionGroup var global: GlobalOptions

    @Option(help: "The tenant, for a system administrator. (default: your own)")
    var tenant: String?

    func validate() throws {
        guard global.namespace == nil else {
            throw ValidationError("--namespace: users belong to a tenant and not to a project; use --tenant")
        }
    }
}
