import ArgumentParser
import HubStorage

/// The location of a hub's objects: `sqlite:DIR` in its data directory, or `etcd://HOST:PORT,HOST:PORT/PREFIX` for
/// a store that several hubs share.
enum StoreAddress: Sendable, Hashable {
    case sqlite(String)
    case etcd(EtcdAddress)

    init(_ text: String) throws {
        if text.hasPrefix("etcd:") {
            self = .etcd(try EtcdAddress(argument: text))
        } else if text.hasPrefix("sqlite:"), text.count > "sqlite:".count {
            self = .sqlite(String(text.dropFirst("sqlite:".count)))
        } else {
            throw ValidationError("must be sqlite:DIR, or etcd://HOST:PORT with commas between several members")
        }
    }
}

extension EtcdAddress {
    init(argument: String) throws {
        guard let address = EtcdAddress(argument) else {
            throw ValidationError(
                "must be etcd://HOST:PORT, such as etcd://10.0.0.1:2379,10.0.0.2:2379 or etcd://[::1]:2379/berlin")
        }
        self = address
    }
}
