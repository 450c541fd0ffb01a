import HostStateMachine

/// How an OS image behaves on a host.
enum ImageBehaviour: String, CaseIterable {
    case good
    /// It panics before the agent starts; the watchdog resets the machine.
    case panics
    /// It hangs before the agent starts; the watchdog resets the machine later.
    case hangs
    /// The agent starts, and the machine resets 45 seconds later, on every boot.
    case crashes
    /// Its agent does not run; the system's first program resets the machine after the validation timeout.
    case lacksAgent
    /// It has no driver for the network card.
    case lacksNetwork
    /// It reaches its site, but not the hub.
    case losesHub
    /// The kubelet does not run. Unlike on a real host, etcd and the API server still do.
    case unhealthy
    /// The Node becomes Ready, but kube-proxy crashes, as it does if the kernel lacks a module.
    case breaksSystemPods

    /// The time from the boot loader until the watchdog resets the machine; `nil` if an agent gets to run.
    var watchdog: Duration? {
        switch self {
        case .panics: .seconds(30)
        case .hangs: .seconds(120)
        case .lacksAgent: .seconds(600)
        case .good, .crashes, .lacksNetwork, .losesHub, .unhealthy, .breaksSystemPods: nil
        }
    }

    /// What the next boot can find out about this one, if the machine resets.
    var failedBoot: FailedBoot {
        switch self {
        case .panics: .neverStarted
        case .hangs: .watchdog
        case .lacksAgent: .withoutAgent
        case .good, .crashes, .lacksNetwork, .losesHub, .unhealthy, .breaksSystemPods: .restarted
        }
    }

    /// The name in the coverage table; `nil` for a good image.
    var fault: String? {
        switch self {
        case .good: nil
        case .panics: "system that panics"
        case .hangs: "system that hangs"
        case .crashes: "system that crashes"
        case .lacksAgent: "system without an agent"
        case .lacksNetwork: "system without a network"
        case .losesHub: "system that cannot reach the hub"
        case .unhealthy: "system that stays unhealthy"
        case .breaksSystemPods: "system that breaks system pods"
        }
    }
}
