/// A time axis that starts at zero, with ticks at round times.
struct TimeAxis {
    private static let steps: [Int] = [10, 30, 60, 120, 300, 600, 1800, 3600, 7200, 21_600, 43_200, 86_400]
    private static let maximumTicks = 8
    /// Limits the axis, since a forecast may contain any number.
    private static let longest = Duration.seconds(366 * 86_400)

    let end: Duration
    let ticks: [Duration]

    init(until last: Duration) {
        let seconds = max(10, Int(min(last, Self.longest).components.seconds) + 1)
        let step = Self.steps.first { seconds / $0 < Self.maximumTicks } ?? (seconds / Self.maximumTicks)
        end = .seconds(seconds)
        ticks = stride(from: 0, through: seconds, by: step).map { .seconds($0) }
    }

    /// Returns the position of an offset, in per cent of the axis.
    func position(of offset: Duration) -> Double { 100 * min(max(offset / end, 0), 1) }
}
