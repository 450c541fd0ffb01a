import CorbelAPI
import Effects
import HostStorage
import HubConnection
import HubSync
import Logging
import NetworkInstall
import Providers
import RegistryClient

/// What this host does for other machines of its site at a user's request.
struct NeighbourServices: Sendable {
    let address: String
    let record: StateStore
    let effects: HostEffects
    let hub: HubLink
    let logger: Logger

    func switchPower(for user: ByteConnection) async throws {
        do {
            let request = try PowerRequest(json: try await user.onlyLine())
            let bmc = try Redfish(request.bmc, credentials: request.credentials, time: effects.time) {
                try effects.httpClient($0)
            }
            switch request.action {
            case .status: break
            case .on: try await bmc.setPower(on: true)
            case .shutdown: try await bmc.setPower(on: false, isGraceful: true)
            case .off: try await bmc.setPower(on: false)
            case .cycle: try await bmc.restart()
            case .install: try await bmc.restart(from: request.image.map(Redfish.BootSource.image) ?? .network)
            case .eject: try await bmc.ejectImage()
            }
            try await user.send(line: ["power": .string(try await bmc.powerState())])
        } catch let error as StatusError {
            try await user.send(failure: error)
        }
    }

    func install(for user: ByteConnection) async throws {
        do {
            let order = try InstallOrder(json: try await user.onlyLine())
            logger.notice("serving installers at a user's request", metadata: ["machines": "\(order.machines.count)"])
            let server = InstallServer(
                address: address, directory: record.path(of: .installers), files: effects.files,
                commands: effects.commands, time: effects.time, random: effects.random, logger: logger)
            let source = RegistryClient(url: hub.url, http: await hub.httpClient(), reachesOtherHosts: false)
            try await runTogether([
                { try await server.run(order, from: source) { try await user.send(line: $0.json) } },
                user.waitUntilClosed,
            ])
        } catch {
            try await user.send(failure: error)
        }
    }
}
