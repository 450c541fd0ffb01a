import ArgumentParser
import CorbelAPI
import Effects
import EffectsLinux
import Kubeconfig
import Reports

/// Runs the steps of a script in `packaging/starter`.
struct StarterScript: Sendable {
    private let path: String
    var environment: [String: String]

    /// - Parameter work: The directory that keeps the results of interrupted steps; `nil` for the script's own.
    init(_ name: String, work: String? = nil, variables: [String: String], _ context: CommandContext) async throws {
        path = try await context.packagingDirectory() + "/starter/\(name)"
        environment = context.environment.merging(variables) { $1 }
        environment["CORBEL"] = try CurrentExecutable.path()
        environment["STARTER_WORK"] = work
    }

    /// Lets the steps use the hub and the project of a connection.
    mutating func use(_ connection: Connection, _ options: GlobalOptions, _ context: CommandContext) async throws {
        // The script runs in another directory, where a relative path would lead to another hub.
        let file: String? = try await context.kubeconfigs.load(options.kubeconfig).context(options.context).file
        environment["STARTER_KUBECONFIG"] = file.map(context.absolute)
        environment["STARTER_CONTEXT"] = connection.contextName
        environment["STARTER_PROJECT"] = connection.namespace
    }

    /// Returns what a step prints; `nil` if it has failed, which it has told the user.
    func output(of step: [String]) async throws -> String? {
        let command = Command(path, step, environment: environment, timeout: .seconds(24 * 3600))
        let result = try await SubprocessRunner.interactive.run(command)
        return result.isSuccess ? String(String(repairing: result.output).prefix { !$0.isNewline }) : nil
    }

    func run(_ step: [String]) async throws {
        guard try await output(of: step) == nil else { return }
        throw UserFacingError(
            "the content is not complete", hint: "correct the problem above, and run this command again")
    }
}

/// Where the scripts get what they download.
struct MirrorOptions: ParsableArguments, Sendable {
    @Option(
        help: ArgumentHelp("A server that has https://HOST/PATH at URL/HOST/PATH, for all downloads.", valueName: "url")
    )
    var mirror: String?

    @Option(
        help: ArgumentHelp("A registry that has each container image at NAME/REGISTRY/REPOSITORY.", valueName: "name"))
    var registryMirror: String?

    @Option(help: ArgumentHelp("A server to use in place of http://deb.debian.org.", valueName: "url"))
    var debianMirror: String?

    /// The options that are set, as the scripts read them.
    var variables: [String: String] {
        ["STARTER_MIRROR": mirror, "STARTER_REGISTRY_MIRROR": registryMirror, "STARTER_DEBIAN_MIRROR": debianMirror]
            .compactMapValues(\.self)
    }

    func validate() throws {
        try Self.check(mirror, of: "--mirror")
        try Self.check(debianMirror, of: "--debian-mirror")
    }

    static func check(_ url: String?, of option: String) throws {
        guard let url, url.wholeMatch(of: #/(https?|file)://[^\s|@]+/#) == nil else { return }
        throw ValidationError(
            "\(option): \"\(url)\" is not a URL without a password, such as https://mirror.example.com")
    }
}
