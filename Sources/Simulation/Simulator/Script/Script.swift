/// The faults and the actions of users in one run, drawn from a seed or written by hand.
///
/// As text, one line each, with times measured from the start:
///
///     seed 69
///     begin bare                              or: begin running
///     image 2.0.0 panics on b                 see ``ImageBehaviour``; without a host: everywhere
///     at 81.705s power-cut e for 305.229s
///     at 120s clock-step hub by -3600s
///     at 600s set os 2.0.0
///     at 660s approve
///     at 660s approve in shop                 if there are several clusters
///     at 700s add f g to masters              at the hub: adds hosts to a pool,
///     at 700s remove d                        removes one from its pool,
///     at 700s replace d by f                  or puts one in another's place
///     at 700s standby f g for masters         has hosts stand by to replace failed ones
///     at 700s scale workers to 1              at the site, as `kubectl scale` does it
///     at 900s delete
///     at 950s make                            creates the cluster again, as soon as it is gone
///     at 960s backup                          backs up the hub,
///     at 990s restore                         and replaces it with that backup
///
/// The seed decides what the script leaves open: how long a request takes, and which one is lost.
public struct Script: Sendable, Hashable {
    /// How an image behaves, everywhere or on one host.
    struct Image: Sendable, Hashable {
        var version: String
        var behaviour: ImageBehaviour
        var host: String?
    }

    enum Event: Sendable, Hashable {
        case fault(Fault)
        /// An action on a cluster; on the first one if none is named.
        case act(UserAction, cluster: String?)
    }

    struct Entry: Sendable, Hashable {
        var at: Duration
        var event: Event
    }

    public var seed: UInt64
    /// Whether the run begins with bare machines instead of a running cluster.
    var beginsBare = false
    var images: [Image] = []
    var entries: [Entry] = []

    init(seed: UInt64) { self.seed = seed }

    /// When the last entry begins.
    var length: Duration { entries.map(\.at).max() ?? .zero }

    /// The number of lines that could be left out.
    var size: Int { images.count + entries.count }

    /// Returns the script without one of its images or entries.
    func without(_ index: Int) -> Script {
        var rest = self
        if index < images.count { rest.images.remove(at: index) } else { rest.entries.remove(at: index - images.count) }
        return rest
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
        for entry in entries {
            switch entry.event {
            case .fault(let fault): world.plan(.fault(fault), in: entry.at)
            case .act(let act, let cluster): world.plan(.act(act, cluster: cluster), in: entry.at)
            }
        }
    }
}
