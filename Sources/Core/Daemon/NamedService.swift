public import Effects
import ServiceLifecycle

/// A long-running part of a daemon, for ``runServices(_:logger:)``.
public struct NamedService: Sendable {
    /// The name in the log. Without one, `ServiceGroup` logs a description of the service, which may contain keys.
    let name: String
    let service: any Service

    /// Returns a service that runs `operation` and cancels it on shutdown.
    public static func cancelling(
        _ name: String, _ operation: @escaping @Sendable () async throws -> Void
    ) -> NamedService {
        let service = ClosureService {
            do {
                try await cancelWhenGracefulShutdown(operation)
            } catch {
                // Ignore errors that the cancellation causes.
                guard Task.isShuttingDownGracefully else { throw error }
            }
        }
        return NamedService(name: name, service: service)
    }

    /// Returns a service that runs `operation` and signals it on shutdown. The operation is not cancelled, so it can
    /// still send requests, for example to release a lease.
    public static func signalling(
        _ name: String, _ operation: @escaping @Sendable (_ shutdown: Signal) async throws -> Void
    ) -> NamedService {
        let service = ClosureService {
            let shutdown = Signal()
            try await withGracefulShutdownHandler {
                try await operation(shutdown)
            } onGracefulShutdown: {
                shutdown.send()
            }
        }
        return NamedService(name: name, service: service)
    }
}
