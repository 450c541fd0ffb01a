/// A family of numbers that can go up and down, for Prometheus.
public struct Gauge: Sendable {
    public var name: String
    public var help: String
    /// The names of the labels; empty for a single number.
    public var labels: [String]
    /// The numbers, each with the values of its labels in order.
    public var values: [(labels: [String], number: Int)]

    public init(_ name: String, _ help: String, labels: [String] = [], values: [(labels: [String], number: Int)]) {
        self.name = name
        self.help = help
        self.labels = labels
        self.values = values
    }

    /// Returns the labels as they appear on the metrics page.
    func text(_ values: [String]) -> String {
        zip(labels, values).map { "\($0)=\"\(Self.escaped($1))\"" }.joined(separator: ",")
    }

    /// Escapes the value of a label. Values may come from any client, but hardly any contain something to escape.
    private static func escaped(_ value: String) -> String {
        guard value.utf8.contains(where: { #"\""#.utf8.contains($0) || $0 == UInt8(ascii: "\n") }) else { return value }
        return value.replacing("\\", with: "\\\\").replacing("\"", with: "\\\"").replacing("\n", with: "\\n")
    }
}
