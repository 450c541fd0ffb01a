import CorbelAPI
import Effects
import EffectsLinux
import Networking
import Providers
import Provisioning

extension HubEnvironment {
    static func remoteProviders(
        at destinations: DestinationPolicy, files: any FileStore, time: any TimeSource, random: any RandomSource
    ) -> ProviderAccess {
        let factory = ProviderFactory(files: files, commands: SubprocessRunner(), time: time, random: random) {
            identity, _ in RemoteHTTPClient(identity, policy: destinations)
        }
        return ProviderAccess(time: time) { settings, credentials in
            if settings.provider == .libvirt {
                try await destinations.requireAllAddresses(of: ServerURL(settings.endpoint)?.host ?? "")
            }
            return try factory.make(settings, credentials: credentials)
        }
    }
}
