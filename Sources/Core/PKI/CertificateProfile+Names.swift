import APICore

extension CertificateProfile {
    /// Returns the profile of a server that is reached under any of these names and addresses. Unspecified addresses
    /// are left out, since no client connects to them.
    public static func server(_ commonName: String, reachedAs names: [String]) -> CertificateProfile {
        // In the form that is read from a certificate, so that a certificate can be compared with its profile.
        let addresses = Set(names.compactMap { IPAddress($0)?.description }).subtracting(["0.0.0.0", "::"])
        return .server(
            commonName, dnsNames: Set(names.filter { IPAddress($0) == nil }).sorted(), addresses: addresses.sorted())
    }
}
