import CorbelAPI

extension Script {
    /// Draws a restore of the hub from a backup that is up to an hour old.
    mutating func drawRestore(_ rng: inout SeededGenerator) {
        guard rng.bool(probability: 0.05) else { return }
        let backup = rng.duration(.seconds(1)...(.seconds(1800)))
        let age = rng.bool(probability: 0.5) ? Duration.seconds(120) : .seconds(3600)
        schedule(.action(.backup, cluster: nil), in: backup)
        schedule(.action(.restore, cluster: nil), in: backup + rng.duration(.seconds(1)...age))
    }
}
