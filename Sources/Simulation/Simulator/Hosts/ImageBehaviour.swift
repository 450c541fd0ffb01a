/// How an operating-system image behaves on a host.
enum ImageBehaviour: String, CaseIterable {
    case good
    /// It panics before the agent starts; the watchdog resets the machine.
    case panics
    /// It hangs before the agent starts; the watchdog resets the machine later.
    case hangs
    /// The agent runs, and the machine resets itself a little later, again and again.
    case dropsDead
    /// Everything runs except the kubelet. That includes etcd and the API server, which a kubelet starts in reality.
    case sick
    /// The Node becomes Ready, but kube-proxy crashes, as it does if the kernel lacks a module.
    case breaksSystemPods

    /// The time from the boot loader until the watchdog resets the machine; `nil` if an agent gets to run.
    var watchdog: Duration? {
        switch self {
        case .panics: .seconds(30)
        case .hangs: .seconds(120)
        case .good, .dropsDead, .sick, .breaksSystemPods: nil
        }
    }

    /// The name in the table of faults; `nil` if there is nothing wrong.
    var fault: String? {
        switch self {
        case .good: nil
        case .panics: "system that panics"
        case .hangs: "system that hangs"
        case .dropsDead: "system that dies"
        case .sick: "system that stays unhealthy"
        case .breaksSystemPods: "system that breaks system pods"
        }
    }
}
