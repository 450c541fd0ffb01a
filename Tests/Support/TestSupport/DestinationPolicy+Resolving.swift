import CorbelAPI
public import Effects

extension DestinationPolicy {
    /// Returns a policy that allows 10.0.5.0/24, and under which every name has one address.
    public static func resolvingNames(to address: String) -> DestinationPolicy {
        let getent = RecordedCommands(.exited(0), output: "\(address) STREAM\n")
        return DestinationPolicy(allowing: ["10.0.5.0/24"].compactMap { IPAddressRange($0) }, commands: getent)
    }
}
