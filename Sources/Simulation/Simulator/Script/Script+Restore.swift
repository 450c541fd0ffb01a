import CorbelAPI

extension Script {
    /// Draws a hub that is lost, and restored from a backup that is up to an hour old.
    ///
    /// - Parameter chance: A generator for these draws only, so that seeds keep everything else that they draw.
    mutating func drawRestore(_ chance: inout SeededGenerator) {
        guard chance.chance(0.05) else { return }
        let backup = chance.duration(.seconds(1)...(.seconds(1800)))
        let age = chance.chance(0.5) ? Duration.seconds(120) : .seconds(3600)
        plan(.act(.backup, cluster: nil), in: backup)
        plan(.act(.restore, cluster: nil), in: backup + chance.duration(.seconds(1)...age))
    }
}
