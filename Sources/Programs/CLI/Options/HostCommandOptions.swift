import ArgumentParser
import HostRegistration

/// The arguments of the commands that send a request to a host.
struct HostCommandOptions: ParsableArguments, Sendable {
    static let timeouts: ClosedRange<Duration> = .seconds(1)...(.seconds(30 * 86_400))

    @Argument(help: ArgumentHelp("The host.", valueName: "host"), completion: .hosts)
    var name: String

    @Option(
        help: ArgumentHelp(
            "How long to wait for the host, such as 90s or 1h30m. After that, the request expires. (default: 15m)",
            valueName: "duration"),
        transform: { try DurationArgument($0) })
    var timeout = DurationArgument(HostRequest.usualLifetime)

    func validate() throws {
        guard Self.timeouts.contains(timeout.duration) else {
            throw ValidationError("--timeout: \(timeout) is not between 1s and 30d")
        }
    }
}
