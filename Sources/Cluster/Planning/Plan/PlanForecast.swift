public import CorbelAPI

/// The forecast from a rehearsal of a plan. The caller provides it, because the simulator is in a higher layer.
public struct PlanForecast: Sendable, Hashable {
    let json: JSONValue
    let text: String

    public init(json: JSONValue, text: String) {
        self.json = json
        self.text = text
    }
}
