import CorbelAPI

/// Scales the times of a rehearsal to those of real updates of the same kind. These include what the simulator can
/// only guess, such as how long the cluster's pods take to stop and to start.
struct TimeScale {
    /// The durations of the real updates that count.
    let measured: [Duration]
    /// The duration of the whole update.
    let total: Forecast.Estimate?
    private let factor: Double

    init(simulated: [Duration], measured all: [Duration]) {
        let rehearsed = Forecast.Estimate(simulated)
        let typical = rehearsed?.typical ?? .zero
        // A much longer update was paused or halted, or has waited for a maintenance window.
        measured = all.filter { $0 <= max(typical * 2, .seconds(600)) }
        guard let real = Forecast.Estimate(measured), typical > .zero else {
            (total, factor) = (rehearsed, 1)
            return
        }
        // A few updates do not show the whole range.
        total = Forecast.Estimate(typical: real.typical, atLeast: real.atLeast * 0.8, atMost: real.atMost * 1.2)
        factor = real.typical / typical
    }

    /// Returns the estimate of a point in time, from that point in each run.
    func estimate(_ times: [Duration]) -> Forecast.Estimate? { Forecast.Estimate(times.map { $0 * factor }) }
}
