public import Effects
import HostStateMachine
public import Logging

extension AgentConfiguration {
    /// Returns the configuration with the host's new address, if site properties have changed it.
    public func withCurrentAddress(files: any FileStore, logger: Logger) async -> AgentConfiguration {
        let record = await SiteStore(directory: dataDirectory, files: files, logger: logger).record()
        var current = self
        current.address = record.address ?? address
        return current
    }
}
