import CorbelAPI
public import Effects

/// All side effects of the agent. Linux provides them, or a test.
public struct HostEffects: Sendable {
    public var files: any FileStore
    public var commands: any CommandRunner
    /// Runs the programs of the system in the slot that is not booted, on the files and services of the booted one.
    /// Throws `notFound` for a program that the slot does not have.
    public var inactiveSlot: any CommandRunner
    public var services: any ServiceSupervisor
    public var slots: any SlotStore
    public var bootLoader: any BootLoader
    public var power: any MachinePower
    public var time: any TimeSource
    public var balancer: any ConnectionBalancer
    public var announcer: any AddressAnnouncer
    public var random: any RandomSource
    /// Creates a client with the given identity. The identity changes when certificates are renewed.
    public var httpClient: @Sendable (ClientIdentity) throws -> any HTTPClient
    public var openTerminal: @Sendable () throws -> any PseudoTerminal = {
        throw EffectError(.notFound, "this host has no terminals")
    }

    public init(
        files: any FileStore, commands: any CommandRunner, inactiveSlot: any CommandRunner,
        services: any ServiceSupervisor, slots: any SlotStore, bootLoader: any BootLoader, power: any MachinePower,
        time: any TimeSource, balancer: any ConnectionBalancer,
        announcer: any AddressAnnouncer, random: any RandomSource,
        httpClient: @escaping @Sendable (ClientIdentity) throws -> any HTTPClient
    ) {
        self.files = files
        self.commands = commands
        self.inactiveSlot = inactiveSlot
        self.services = services
        self.slots = slots
        self.bootLoader = bootLoader
        self.power = power
        self.time = time
        self.balancer = balancer
        self.announcer = announcer
        self.random = random
        self.httpClient = httpClient
    }
}

extension BootLoader {
    /// Returns a copy of the boot variables; empty if it is damaged, or if the disk cannot read it.
    public func readCopy(_ index: Int) async throws -> [UInt8] {
        do {
            return try await readBlock(index)
        } catch let error as EffectError where error.code == .corrupt || error.code == .ioError {
            return []
        }
    }
}
