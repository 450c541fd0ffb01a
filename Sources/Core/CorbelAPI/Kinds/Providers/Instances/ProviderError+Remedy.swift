extension ProviderError {
    /// What resolves the error, as in ``RecordedWait``.
    public var remedy: String {
        switch reason {
        case .unauthorized: "the Secret of spec.infrastructure.credentialsFrom has credentials that are accepted"
        case .quotaExceeded: "the quota is raised, other machines are deleted, or the pool requests less"
        case .networkNotFound: "the network is created, or machineTemplate.network names another"
        case .imageNotFound: "the image is uploaded, or machineTemplate.image names another"
        case .invalid: "this setting is corrected"
        case .unavailable: "the provider is reachable and completes the request, which is repeated"
        }
    }
}
