import Components
import CorbelAPI
import Effects
import HostStateMachine
import HostStorage
import HubConnection

/// Keeps the host's overlay up. Its link may appear late, and the kernel deletes the overlay with its link.
struct OverlayController: Component {
    let name = "overlay"
    let trials: SiteTrials
    /// The overlay that this component has completed.
    var completed: OverlayInterface?

    private var link: OverlayLink { OverlayLink(files: trials.effects.files, commands: trials.effects.commands) }

    var inputs: [Input] { [Input(trials.changes) { $0 }] }
    var interval: Duration? { completed == nil ? nil : .seconds(5) }

    mutating func reconcile() async throws {
        let record = await trials.store.record()
        guard record.trial == nil, let overlay = record.confirmed.overlay else {
            completed = nil
            return
        }
        if overlay == completed, try await link.exists() { return }
        try await link.bringUp(overlay)
        completed = overlay
    }

    /// Returns the address outside the overlay for the host's screen, if it has an overlay.
    func facts() async -> [ScreenFact] {
        guard let overlay = await trials.store.record().confirmed.overlay,
            let outer = try? await link.outerAddress(of: overlay)
        else { return [] }
        return [ScreenFact("On the LAN", outer)]
    }
}
