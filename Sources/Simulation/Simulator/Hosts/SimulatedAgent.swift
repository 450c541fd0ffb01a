import ControlLoop
import CorbelAPI
import HostStateMachine

/// A running agent: the host's state machine, and the actions that it has been given.
struct SimulatedAgent: Sendable {
    struct Running {
        var action: HostAction
        var number: Int
    }

    var stateMachine = HostStateMachine()
    /// The actions that follow `running` in its batch.
    var queue: [HostAction] = []
    var running: Running?
    var performed = 0
    /// When the last requested tick is due.
    var tick: Duration?
    /// The HostMachine as the agent last read it, and the API server that it came from.
    var seen: HostMachine?
    var seenServer: APIServerID?
    var report: HostReport?
    /// The number of reports so far.
    var reports = 0
    /// The last status write, to avoid repeating it.
    var delivered: Delivery?
    var election: LeaderElection?
    /// Whether the agent takes part in leader election.
    var isCandidate = false

    struct Delivery: Sendable, Hashable {
        var server: APIServerID
        var version: String
        var report: Int
        var isEtcdLeader: Bool
        var isEtcdHealthy: Bool
        /// The members of the site's etcd.
        var members: [Int]
        var reserves: [Int]
        var learners: [Int]
        var numbers: [Int: Int]
    }
}
