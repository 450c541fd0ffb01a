import APIServer
import Effects
import Forecasts
import HubStorage
import Identity
import Logging
import Provisioning
import Workers

/// What a ``HubServer`` is given: its settings, and its access to the world outside its store.
struct HubEnvironment: Sendable {
    var configuration: HubConfiguration
    let files: any FileStore
    let time: any TimeSource
    let random: any RandomSource
    /// Admission plugins in addition to the hub's own.
    let plugins: [any AdmissionPlugin]
    let rehearser: (any UpdateRehearser)?
    let provider: OIDCProvider?
    let logger: Logger
    /// The providers of virtual machines.
    var providers: ProviderAccess
    /// Unpack and resolve the content of tenants.
    var workers = Workers.inProcess
    /// Compute patches, which takes minutes, with the processor time that other work leaves.
    var backgroundWorkers = Workers.inProcess

    var directory: DataDirectory {
        DataDirectory(
            path: configuration.dataDirectory, files: files, random: random, time: time,
            givenRecoveryKey: configuration.recoveryKey)
    }
}
