public import CorbelAPI
public import Effects
import Storage

/// Makes the provider of a cluster. ``make(_:credentials:)`` is a ``MakeProvider``.
public struct ProviderFactory: Sendable {
    /// Returns the client for requests to a host.
    public typealias MakeClient = @Sendable (ClientIdentity, _ host: String) async throws -> any HTTPClient

    /// The addresses that programs such as `virsh` may connect to; `nil` for any. HTTP clients have their own policy.
    public var destinations: DestinationPolicy?

    let files: any FileStore
    let commands: any CommandRunner
    let random: any RandomSource
    private let time: any TimeSource
    private let httpClient: MakeClient

    public init(
        files: any FileStore, commands: any CommandRunner, time: any TimeSource, random: any RandomSource,
        httpClient: @escaping MakeClient
    ) {
        self.files = files
        self.commands = commands
        self.time = time
        self.random = random
        self.httpClient = httpClient
    }

    /// Returns a provider without contacting it. It trusts the entry `ca.crt`, or else the system's CAs.
    ///
    /// - Throws: `ProviderError` if an entry of the credentials is missing.
    public func make(_ settings: InfrastructureSpec, credentials: [String: String]) throws -> any MachineProvider {
        guard let type = settings.provider else {
            throw ProviderError(.invalid, "this release does not know the provider in spec.infrastructure: upgrade it")
        }
        // A Secret that is made from a file has the file's last line break.
        var entries = credentials.mapValues { $0.last?.isNewline == true ? String($0.dropLast()) : $0 }
        if let key = type.credentialKeys.first(where: { entries[$0, default: ""].isEmpty }) {
            let (name, keys) = (settings.credentialsFrom?.name ?? "", type.credentialKeys.joined(separator: ", "))
            throw ProviderError(.unauthorized, "the Secret \(name) lacks \(key): \(type.rawValue) needs \(keys)")
        }
        let client = ProviderClient(
            identity: ClientIdentity(caBundle: Array(entries["ca.crt", default: ""].utf8)), make: httpClient)
        switch type {
        case .libvirt: return LibvirtProvider(settings: settings, credentials: entries, effects: self)
        case .vsphere: return VSphereProvider(settings: settings, credentials: entries, client: client, time: time)
        case .aws:
            entries["AWS_REGION"] = settings.region
            let key = try AWSCredentials(environment: entries)
            return AWSProvider(settings: settings, credentials: key, client: client, time: time)
        case .gcp:
            let key = (try? JSONValue(parsing: entries["key.json", default: ""])) ?? [:]
            return GCPProvider(settings: settings, key: key, client: client, time: time)
        case .webhook:
            return WebhookProvider(endpoint: settings.endpoint, token: entries["token", default: ""], client: client)
        }
    }
}
