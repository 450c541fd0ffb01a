import Console
import CorbelAPI
import Effects
import EffectsLinux
import FoundationEssentials
import HubStorage
import ImageBuilder
import PKI

extension HostMedia {
    /// Creates the hub's way to write user data, which is that of `corbel image user-data`.
    ///
    /// - Parameter port: The port that the hub listens on; 0 if the system chooses it.
    init(_ identity: HubIdentity, port: Int) {
        let builder = MediaBuilder(
            files: identity.directory.files, devices: LinuxDevices(), commands: SubprocessRunner(),
            random: identity.directory.random, progress: { _ in })
        let directory = ProcessInfo.processInfo.environment["TMPDIR"] ?? "/tmp"
        let processes = AsyncSemaphore(width: 2)
        let names: @Sendable () async throws -> [String] = { try await identity.externalNames() + identity.ownNames }
        // Not the name that the browser uses: that may have a certificate which hosts do not trust.
        let hubURL: @Sendable () async throws -> String = {
            try await identity.externalURL(port: port)
        }
        self.init(hubURL: hubURL, names: names, ca: identity.ca.certificate.text, commands: SubprocessRunner()) {
            document in
            await processes.enter()
            defer { processes.leave() }
            return try await builder.userDataISO(document, scratch: directory)
        }
    }
}
