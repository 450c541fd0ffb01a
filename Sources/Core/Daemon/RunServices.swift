import EffectsLinux
public import Logging
import ServiceLifecycle

/// Runs services in a `ServiceGroup` until one of them ends or the caller is cancelled. Then shuts them down one at a
/// time, from the last to the first. Those that still run after `GracefulShutdown.gracePeriod` are cancelled.
///
/// - Parameter services: The services in dependency order. `nil` elements are skipped.
/// - Throws: The error of the first service that failed; otherwise `CancellationError` if the caller was cancelled.
public func runServices(_ services: [NamedService?], logger: Logger) async throws {
    let members = services.compactMap(\.self).map {
        ServiceGroupConfiguration.ServiceConfiguration(
            service: $0.service, successTerminationBehavior: .gracefullyShutdownGroup,
            failureTerminationBehavior: .gracefullyShutdownGroup, serviceName: $0.name)
    }
    var configuration = ServiceGroupConfiguration(services: members, logger: logger)
    configuration.maximumGracefulShutdownDuration = GracefulShutdown.gracePeriod
    let group = ServiceGroup(configuration: configuration)
    try await GracefulShutdown.run {
        try await group.run()
    } end: {
        await group.triggerGracefulShutdown()
    }
}
