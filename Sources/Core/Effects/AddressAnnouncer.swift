/// Announces to the neighbours on a network that an address now belongs to this machine. Without an announcement they
/// continue to send to its previous owner, a router perhaps for hours.
public protocol AddressAnnouncer: Sendable {
    /// Returns when the announcement has been sent; whether it was received is unknown. Throws `notFound` if the
    /// interface does not exist, and `permission` if the process is not allowed to announce.
    ///
    /// An IPv6 address is left to the kernel, which announces new ones if `ndisc_notify` is set.
    func announce(_ address: String, on interface: String) async throws

    /// Probes the network for one second, and returns the hardware addresses of the neighbours that have any of the
    /// IPv4 `addresses`, such as `02:00:5e:10:00:01`. Throws like ``announce(_:on:)``.
    ///
    /// IPv6 addresses are not probed: the kernel itself checks each new one, and leaves it unused if a neighbour has
    /// it.
    ///
    /// - Parameter source: The address of this machine to send from; `nil` to probe addresses before claiming them, so
    ///   that no neighbour caches them yet.
    func holders(of addresses: [String], from source: String?, on interface: String) async throws -> Set<String>
}
