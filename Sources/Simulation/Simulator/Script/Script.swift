/// The faults and user actions of one run, generated from a seed or written by hand.
///
/// The text form has one line for each, with times measured from the start:
///
///     seed 69
///     start bare                        # or: start running
///     image 2.0.0 panics on b           # see `ImageBehaviour`; without `on`: all hosts
///     at 81.705s power-cut e for 305s
///     at 120s clock-step hub by -3600s
///     at 600s set os 2.0.0
///     at 660s approve in shop           # `in` selects one of several clusters
///     at 700s add f g to masters
///     at 700s standby f g for masters   # adds spares to a pool
///     at 700s scale workers to 1        # at the site, like `kubectl scale`
///     at 800s budget till by 1          # sets `maxUnavailable` of a PodDisruptionBudget
///     at 900s delete
///     at 950s create                    # recreates the cluster as soon as it is gone
///     until 7500s                       # keeps faults active, as another event at that time would
///
/// An event can also wait for a ``Situation``, and the run fails if that never arises:
///
///     when b update* Applying: lost c
///     5s after b reboots: power-cut a for 60s
///     expect c is lost, then b update* WaitingForQuorum
///     never f has joined
///
/// ``ScriptError`` lists all events. The seed determines what the script leaves open, such as how long a request takes
/// and which request is lost.
public struct Script: Sendable, Hashable {
    /// How an image behaves on one host, or on all hosts if `host` is `nil`.
    struct Image: Sendable, Hashable {
        var version: String
        var behaviour: ImageBehaviour
        var host: String?
    }

    enum Event: Sendable, Hashable {
        case fault(Fault)
        /// An action on a cluster; on the first one if none is named.
        case action(UserAction, cluster: String?)
        /// Pods arrive that need so many workers. Only a cluster with a provider has an autoscaler to see them.
        case load(workers: Int)
    }

    struct Entry: Sendable, Hashable {
        /// The time from the start of the run, or from the situation.
        var at: Duration
        var event: Event
        var situation: Situation?

        var isFault: Bool { if case .fault = event { true } else { false } }
    }

    public var seed: UInt64
    /// Whether the run starts with bare machines instead of a running cluster.
    var startsBare = false
    var images: [Image] = []
    var entries: [Entry] = []
    /// The earliest time at which the script counts as over.
    var end = Duration.zero
    /// What has to happen in the run, and what must not.
    var expected: [Situation] = []
    var forbidden: [Situation] = []

    init(seed: UInt64) { self.seed = seed }

    /// The number of lines that shrinking can remove.
    var size: Int { images.count + entries.count }

    /// Returns the script without one of its images or entries.
    func without(_ index: Int) -> Script {
        var shorter = self
        if index < images.count {
            shorter.images.remove(at: index)
        } else {
            shorter.entries.remove(at: index - images.count)
        }
        return shorter
    }

    /// Schedules the script in a world, from now on.
    func write(into world: inout SimulatedWorld) {
        for image in images {
            let digest = SimulatedProfiles.digest(ofSystem: image.version)
            if let host = image.host {
                world.behavioursOnHost[host, default: [:]][digest] = image.behaviour
            } else {
                world.behaviours[digest] = image.behaviour
            }
        }
        world.script = ScriptProgress(of: self, at: world.now)
        for entry in entries where entry.situation == nil { world.schedule(entry) }
    }
}
