import ContentStore
import Effects
import Planning
import RegistryClient

// The clients that the CLI uses too, with the permissions of the user.
extension PageContext {
    var registry: RegistryClient { RegistryClient(url: Self.baseURL, http: http, reachesOtherHosts: false) }

    /// Resolves clusters at the hub.
    var planning: PlanningClient {
        PlanningClient(server: Self.baseURL, http: http, registry: registry, time: services.time)
    }

    /// The OS images and Kubernetes images at the hub.
    var images: ImageCatalog { ImageCatalog(registry: registry) }
}
