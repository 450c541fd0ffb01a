import ArgumentParser

/// The options of commands that wait for the changes that they have started.
struct WaitOptions: ParsableArguments, Sendable {
    @Option(
        help: ArgumentHelp(
            "How long to wait, such as 90s or 1h30m. The change continues after that. (default: 1h)",
            valueName: "duration"),
        transform: { try DurationArgument($0) })
    var timeout: DurationArgument?

    @Flag(name: .customLong("no-wait"), help: "Return immediately instead of waiting until the change is complete.")
    var doesNotWait = false

    /// The given timeout, or an hour.
    var limit: Duration { timeout?.duration ?? .seconds(3600) }
}
