import ContentDistribution
import CorbelAPI
import Effects
import HostStateMachine
import OCI
import Registry

/// The Kubernetes images of the host, which the system's program `kubernetes-image` keeps, mounts and activates
/// (docs/decisions/kubernetes-images.md). That program also runs at boot, before the agent.
struct KubernetesImages: Sendable {
    /// An image that is mounted. As a command runner, it runs the image's programs.
    struct Mounted: CommandRunner {
        let root: String
        let commands: any CommandRunner

        /// The directory with the archives of its container images.
        var archives: String { root + "/usr/share/corbel/images" }

        func run(_ command: Command) async throws -> CommandResult {
            var own = command
            own.program = "\(root)/usr/bin/\(command.program)"
            return try await commands.run(own)
        }
    }

    private static let program = "/usr/lib/corbel/kubernetes-image"
    /// An activation imports container images, and restarts services.
    private static let timeout = ImageImport.timeout + .seconds(600)

    let commands: any CommandRunner
    /// The directory of the host's cache.
    let cacheDirectory: String

    /// Keeps an image of the cache, and removes those that no slot names, apart from `previous`.
    func add(_ digest: String, keeping previous: String?) async throws {
        let image = try ImageDownloader.digest(digest)
        let kept = try previous.map { [try ImageDownloader.digest($0).hexadecimal] } ?? []
        try await run("add", image, [cachedFile(of: image)] + kept)
    }

    /// Whether the host has an image, and it matches its digest.
    func isIntact(_ digest: String) async throws -> Bool {
        let arguments = ["verify", try ImageDownloader.digest(digest).hexadecimal]
        return try await commands.run(Command(Self.program, arguments, timeout: Self.timeout)).isSuccess
    }

    /// Replaces an image with that in the cache. kubelet restarts if it runs from this image.
    func restore(_ digest: String) async throws {
        let image = try ImageDownloader.digest(digest)
        try await run("restore", image, [cachedFile(of: image)])
    }

    private func cachedFile(of image: Digest) -> String {
        Registry.path(ofBlob: image, in: ContentItem.Area.systems.repository, below: cacheDirectory)
    }

    func mount(_ digest: String) async throws -> Mounted {
        let image = try ImageDownloader.digest(digest)
        try await run("mount", image)
        return Mounted(root: "/run/corbel-kubernetes/\(image.hexadecimal)", commands: commands)
    }

    /// Names the image that a slot activates when it boots.
    func select(_ digest: String, for slot: Slot) async throws {
        try await run("select", try ImageDownloader.digest(digest), [slot.rawValue])
    }

    /// Makes the booted slot run the image of a state, now and after a reboot. kubelet restarts if the image changes.
    /// Does nothing if the state has no image.
    func activate(imageOf state: HostState) async throws {
        if let digest = state.kubernetesDigest { try await run("activate", try ImageDownloader.digest(digest)) }
    }

    private func run(_ verb: String, _ image: Digest, _ arguments: [String] = []) async throws {
        let command = Command(Self.program, [verb, image.hexadecimal] + arguments, timeout: Self.timeout)
        let result = try await commands.run(command)
        guard result.isSuccess else {
            throw HostFailure(.commandFailed, "cannot \(verb) the Kubernetes image \(image): \(result.failureReason)")
        }
    }
}
