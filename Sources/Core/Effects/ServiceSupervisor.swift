/// The state of a supervised service.
public enum ServiceState: String, Sendable, Hashable {
    case inactive
    case activating
    case active
    case deactivating
    /// The service ended by itself, and is not being restarted.
    case failed
}

/// A supervisor of long-running programs: systemd on Linux.
///
/// Services have the supervisor's names, such as `kubelet`. They outlive the agent: a crash of the agent does not
/// affect them, and each call may be repeated.
public protocol ServiceSupervisor: Sendable {
    /// Starts a service, and returns when the supervisor reports it as started; does nothing if it is running. Throws
    /// `notFound` for an unknown service, and `timeout` if it does not start in time.
    func start(_ service: String) async throws

    /// Stops a service and all its processes; does nothing if it is stopped.
    func stop(_ service: String) async throws

    /// Stops a service if it is running, and starts it.
    func restart(_ service: String) async throws

    func state(of service: String) async throws -> ServiceState
}
