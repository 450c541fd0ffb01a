import ArgumentParser
import CorbelAPI

/// The options that set the limits of a tenant.
struct TenantLimitOptions: ParsableArguments, Sendable {
    /// A number, or `none`.
    struct Maximum: Sendable {
        let value: Int?

        init(_ text: String) throws {
            value = Int32(text).flatMap { $0 >= 0 ? Int($0) : nil }
            guard value != nil || text == "none" else {
                throw ValidationError("must be a number of 0 or more, or none")
            }
        }
    }

    @Option(help: Self.help("projects"), transform: { try Maximum($0) })
    var projects: Maximum?

    @Option(help: Self.help("clusters"), transform: { try Maximum($0) })
    var clusters: Maximum?

    @Option(help: Self.help("hosts"), transform: { try Maximum($0) })
    var hosts: Maximum?

    @Option(help: Self.help("local users"), transform: { try Maximum($0) })
    var users: Maximum?

    @Option(help: Self.help("objects of all kinds"), transform: { try Maximum($0) })
    var objects: Maximum?

    @Option(name: .customLong("storage-gib"), help: Self.help("GiB in the registry"), transform: { try Maximum($0) })
    var storage: Maximum?

    @Option(
        help: ArgumentHelp(
            "The maximum number of uploads at once, or `none` for \(Tenant.defaultUploadLimit).", valueName: "number"),
        transform: { try Maximum($0) })
    var uploads: Maximum?

    private static func help(_ things: String) -> ArgumentHelp {
        ArgumentHelp("The maximum number of \(things), or `none` for no limit.", valueName: "number")
    }

    /// The limits that the command line sets or removes.
    var given: [(limit: Tenant.Limit, maximum: Int?)] {
        let all: [(Tenant.Limit, Maximum?)] = [
            (.projects, projects), (.clusters, clusters), (.hosts, hosts), (.users, users), (.objects, objects),
            (.storageGiB, storage), (.uploads, uploads),
        ]
        return all.compactMap { limit, maximum in maximum.map { (limit: limit, maximum: $0.value) } }
    }
}
