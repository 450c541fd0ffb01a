import APIServer
import Audit
import Console
import HostRegistration
import HubStorage

extension ConsoleDispatcher {
    /// Puts the console beside the hub's API.
    ///
    /// - Parameter api: The audited API. The console is outside its limits, so a page holds no permit that its own
    ///   requests to the API could wait for.
    init(_ hub: HubComponents, api: any RequestHandler, fleet: FleetIndex) async throws {
        let (environment, access) = (hub.environment, hub.access)
        var services = ConsoleServices(
            authorizer: access.authorizer, userOfToken: { try await access.authenticator.unscopedUser(ofToken: $0) },
            fleet: fleet, time: environment.time, random: environment.random)
        services.endpoint = { try await environment.directory.endpoint() }
        services.media = HostMedia(hub.identity, port: environment.configuration.port)
        services.uploads = try await environment.directory.uploadArea(workers: environment.workers)
        services.documentation = environment.configuration.documentationDirectory.map {
            StaticSite(.documentation, directory: $0, files: environment.files)
        }
        services.libraries = environment.configuration.webLibraryDirectory.map {
            StaticSite(.libraries, directory: $0, files: environment.files)
        }
        services.opensWebServices = environment.configuration.servicesDomain != nil
        // The API records what a form has changed. Of the browser's own requests, only the denied ones add anything.
        let console = AuditHandler(
            ConsoleHandler(api: api, services: services), log: hub.audit, time: environment.time,
            readOnlyPaths: ConsoleHandler.sessionPaths, isRoutine: { _, code in code != 401 && code != 403 },
            hostGroup: HostIdentity.group)
        self.init(console: console, api: api)
    }
}
