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
        var factory = ProviderFactory(files: files, commands: SubprocessRunner(), time: time, random: random) {
            identity, _ in RemoteHTTPClient(identity, policy: destinations)
        }
        factory.destinations = destinations
        return ProviderAccess(time: time) { [factory] in try factory.make($0, credentials: $1) }
    }
}
