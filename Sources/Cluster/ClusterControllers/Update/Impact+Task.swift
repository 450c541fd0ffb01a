import CorbelAPI

extension Impact {
    /// Creates the impact that a task of an update has on its host.
    init(of task: HostTask.TaskType) {
        self =
            switch task {
            case .reloadConfiguration: .configReload
            case .updateAgent: .agentRestart
            case .restartServices: .serviceRestart
            case .upgradeKubernetes: .rollingUpgrade
            case .reboot: .reboot
            case .repave: .repave
            default: .noOp
            }
    }

    /// The type of the task that has this impact on a host.
    var taskType: HostTask.TaskType {
        switch self {
        case .noOp, .workloadRollout, .configReload: .reloadConfiguration
        case .agentRestart: .updateAgent
        case .serviceRestart: .restartServices
        case .rollingUpgrade: .upgradeKubernetes
        case .reboot: .reboot
        case .repave: .repave
        }
    }
}
