import CorbelAPI
import Effects
import EffectsLinux
import Networking
import Providers
import Provisioning

extension HubEnvironment {
    var providers: ProviderAccess {
        let factory = ProviderFactory(files: files, commands: SubprocessRunner(), time: time, random: random) {
            identity, _ in RemoteHTTPClient(base: try TLSHTTPClient(identity, retriesConnections: false))
        }
        return ProviderAccess(time: time) { try factory.make($0, credentials: $1) }
    }
}
