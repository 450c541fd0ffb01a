import ControlLoop
import CorbelAPI

/// A rollout to all clusters, and the quarantine of images.
extension SimulatedWorld {
    /// The number of clusters after each wave but the last.
    static let waveSizes = [1, 3]
    static let rolloutApprover = "release-engineer"
    private static let rolloutName = "fleet"

    /// The rollout, until it is complete.
    var openRollout: FleetRollout? {
        guard runsRollouts else { return nil }
        let rollout = hub.get(FleetRollout.self, namespace: Self.namespace, name: Self.rolloutName)
        return rollout?.phase == .completed ? nil : rollout
    }

    /// Restarts the hub with the reconcilers of fleets, whose requests would change the timing of all other runs.
    mutating func startRollout() {
        log("a user starts a fleet rollout")
        var rollout = FleetRollout(namespace: Self.namespace, name: Self.rolloutName)
        rollout.approvedBy = Self.rolloutApprover
        rollout.clusterSelector = ""
        rollout.waveSizes = Self.waveSizes.map { "\($0)," }.joined() + "100%"
        rollout.soak = .seconds(60)
        rollout.maxFailures = 1
        rollout.allowsDowntime = true
        hub.put(rollout, now: now)
        runsRollouts = true
        stop(.hub)
        startHub()
    }

    /// Does what the waits advise: resumes a rollout that has halted or that a restore has paused, and releases
    /// quarantined images.
    mutating func unblockFleet() {
        if let rollout = openRollout, [.halted, .paused].contains(rollout.phase) {
            log("a user resumes the fleet rollout")
            hub.change(FleetRollout.self, namespace: Self.namespace, name: rollout.name, now: now) {
                $0.maxFailures = max($0.maxFailures, rollout.count(.failed))
                $0.isPaused = false
            }
        }
        for quarantine in hub.snapshot.list(ImageQuarantine.self) where !quarantine.isReleased {
            log("a user releases a quarantined image")
            hub.change(ImageQuarantine.self, namespace: Self.namespace, name: quarantine.name, now: now) {
                $0.isReleased = true
            }
        }
    }

    /// Whether the rollout is going to approve an update without a user's help.
    func rolloutWillApprove(_ update: ClusterUpdate) -> Bool {
        guard let rollout = openRollout, update.awaitsApproval else { return false }
        return rollout.updates?.contains(update.name) == true && rollout.count(.blocked) == 0
    }
}
