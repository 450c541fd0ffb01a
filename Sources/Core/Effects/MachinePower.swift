/// The power control of the machine.
public protocol MachinePower: Sendable {
    /// Returns an identifier that differs from boot to boot (Linux: `/proc/sys/kernel/random/boot_id`).
    func bootID() async throws -> String

    /// Requests a reboot. Returns when the request was accepted; the process ends soon after. State that must survive
    /// has to be durable before the call. A crash before the reboot leaves the machine running.
    func reboot() async throws

    /// Requests that the machine switches itself off, in the same way.
    func powerOff() async throws
}
