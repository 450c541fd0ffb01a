import CorbelAPI
import Effects
import EffectsLinux
import PKI
import Reports

extension CommandContext {
    /// Returns the directory `packaging` of this program's release, which has the recipes and the starter content.
    func packagingDirectory() async throws -> String {
        let directory = try environment["CORBEL_PACKAGING"] ?? "\(releaseDirectory())/packaging"
        guard try await files.exists("\(directory)/recipes") else {
            throw UserFacingError(
                "\(directory) does not have Corbel's recipes",
                hint: "set CORBEL_PACKAGING to the directory `packaging` of a release")
        }
        return directory
    }

    /// Returns a directory of the release that a source tree has in `.build`, such as `site`. It need not exist.
    func builtDirectory(_ name: String) async throws -> String {
        let release = try releaseDirectory()
        // A hub that continues as the owner of its data may not be allowed to look there.
        let isSourceTree = (try? await files.exists("\(release)/Package.swift")) == true
        return release + (isSourceTree ? "/.build/" : "/") + name
    }

    /// Returns the directories that a hub of this release serves, by their names. Warns of those that are missing.
    func hubAssets() async throws -> [String: String] {
        let assets = [
            (name: "site", content: "the documentation", command: "make docs"),
            (name: "web-libraries", content: "the console's graphs and terminals", command: "Tools/install console"),
        ]
        var found: [String: String] = [:]
        for asset in assets {
            let directory = try await builtDirectory(asset.name)
            if try await files.exists(directory) {
                found[asset.name] = directory
            } else {
                progress.event(
                    "warning: \(directory) is missing, so the image's hub lacks \(asset.content); "
                        + "in a source tree, run `\(asset.command)`")
            }
        }
        return found
    }

    /// Returns the root of this program's release or source tree: the parent of `.build`, or else of `bin`.
    private func releaseDirectory() throws -> String {
        let program = try CurrentExecutable.path()
        if let build = program.firstRange(of: "/.build/") { return String(program[..<build.lowerBound]) }
        return program.split(separator: "/").dropLast(2).map { "/\($0)" }.joined()
    }

    /// The directory for files that only save time; `nil` for a user without a home.
    var cacheDirectory: String? {
        (environment["XDG_CACHE_HOME"] ?? environment["HOME"].map { "\($0)/.cache" }).map { "\($0)/corbel" }
    }

    /// Where `corbel init` keeps the key that signs the user's images and bundles. The hub gets only the public key, so
    /// that whoever breaks into the hub cannot make images that hosts accept.
    var signingKeyPath: String? {
        (environment["XDG_CONFIG_HOME"] ?? environment["HOME"].map { "\($0)/.config" }).map {
            "\($0)/corbel/signing.key"
        }
    }

    /// Reads the private key in a file, or else that of `corbel init`; `nil` if there is neither.
    func signer(_ file: String?) async throws -> Signer? {
        guard let path = file ?? signingKeyPath else { return nil }
        if file == nil, try await !files.exists(path) { return nil }
        return try await key(path, kind: "private") { try Signer(pem: $0) }
    }
}
