import CorbelAPI
public import Effects

/// Builds a Containerfile with Buildah, which needs no daemon.
public struct ContainerfileBuilder: Sendable {
    /// A Containerfile starts from a recipe with `FROM localhost/corbel/RECIPE`.
    private static let recipePrefix = "localhost/corbel/"
    private static let suffix = ".Containerfile"

    private let recipes: String?
    private let arguments: [String]
    private let environment: [String: String]
    private let files: any FileReader
    private let commands: any CommandRunner

    /// - Parameters:
    ///   - recipes: The directory with Corbel's recipes, if there is one.
    ///   - arguments: The build arguments, each as `NAME=VALUE`.
    ///   - environment: The user's variables, in which Buildah finds credentials and proxies.
    ///   - commands: Shows what a program writes to standard error, since a build takes minutes.
    public init(
        recipes: String?, arguments: [String], environment: [String: String], files: any FileReader,
        commands: any CommandRunner
    ) {
        self.recipes = recipes
        self.arguments = arguments
        self.environment = environment.merging(Command.plainEnvironment) { $1 }
        self.files = files
        self.commands = commands
    }

    /// Returns the path of the Containerfile or the recipe that the user has named; `nil` for any other source.
    func file(named text: String, at path: String) async throws -> String? {
        guard let entry = try await files.entry(at: path) else {
            guard let file = try await recipe(text) else { return try await requireNoArguments() }
            return file
        }
        let name = path.split(separator: "/").last ?? ""
        let isContainerfile = name.split(separator: ".").contains { $0 == "Containerfile" || $0 == "Dockerfile" }
        return entry.kind != .directory && isContainerfile ? path : try await requireNoArguments()
    }

    private func requireNoArguments() async throws -> String? {
        guard arguments.isEmpty else {
            throw EffectError(.invalid, "--build-arg: only a Containerfile takes arguments")
        }
        return nil
    }

    /// The names of the recipes.
    func recipeNames() async throws -> [String] {
        guard let recipes else { return [] }
        return try await files.list(recipes).map(\.name).filter { $0.hasSuffix(Self.suffix) }
            .map { String($0.dropLast(Self.suffix.count)) }.sorted()
    }

    private func recipe(_ name: String) async throws -> String? {
        try await recipeNames().contains(name) ? recipes.map { "\($0)/\(name)\(Self.suffix)" } : nil
    }

    /// Builds a file, after any recipes that it starts from, and writes the image to an OCI layout. No step is cached,
    /// so each build gets the current security updates.
    func build(_ file: String, to destination: String) async throws {
        let text = String(repairing: try await files.read(file, limit: 1 << 20))
        let words = Set(text.split { $0.isWhitespace || "=:\"".contains($0) })
        var bases: [String] = []
        for name in try await recipeNames() where words.contains((Self.recipePrefix + name)[...]) {
            guard let recipe = try await recipe(name) else { continue }
            bases.append(Self.recipePrefix + name)
            try await build(recipe, as: Self.recipePrefix + name)
        }
        try await build(file, as: destination)
        if !bases.isEmpty { _ = try await commands.run(Command("buildah", ["rmi"] + bases, environment: environment)) }
    }

    private func build(_ file: String, as image: String) async throws {
        let context = String(file.dropLast(file.split(separator: "/").last?.count ?? 0))
        // With chroot isolation, a build needs no OCI runtime and no container network.
        let options = ["--isolation", "chroot", "--pull", "--no-cache", "--force-rm", "--tag", image, "--file", file]
        let words = ["buildah", "build"] + options + arguments.flatMap { ["--build-arg", $0] } + [context]
        let command = Command(
            "sh", ["-c", #"exec "$@" >&2"#, "sh"] + words, environment: environment, timeout: .seconds(4 * 3600))
        guard try await commands.run(command).isSuccess else {
            throw EffectError(.ioError, "the build of \(file) has failed: see Buildah's messages above")
        }
    }
}
