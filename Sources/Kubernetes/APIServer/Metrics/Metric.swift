/// A family of numbers for Prometheus. It is a counter if its name ends in `_total`, and otherwise a gauge.
public struct Metric: Sendable {
    public var name: String
    public var help: String
    /// The names of the labels; empty for a single number.
    public var labels: [String]
    /// The numbers, each with the values of its labels in order.
    public var values: [(labels: [String], number: Int)]
    /// What the numbers are divided by on the page, such as 100 for hundredths of a second.
    public var divisor = 1

    /// Creates a single number; `nil` if it is unknown.
    public init(_ name: String, _ help: String, _ number: Int?) {
        self.init(name, help, values: number.map { [([], $0)] } ?? [])
    }

    public init(_ name: String, _ help: String, labels: [String] = [], values: [(labels: [String], number: Int)]) {
        self.name = name
        self.help = help
        self.labels = labels
        self.values = values
    }

    /// The family in Prometheus' text format.
    public var text: String {
        var family = FamilyText(name, name.hasSuffix("_total") ? "counter" : "gauge", help)
        for (labels, number) in values {
            family.add("", labelText(labels), divisor == 1 ? "\(number)" : "\(Double(number) / Double(divisor))")
        }
        return family.text
    }

    private func labelText(_ values: [String]) -> String {
        zip(labels, values).map { "\($0)=\"\(Self.escaped($1))\"" }.joined(separator: ",")
    }

    /// Escapes the value of a label. Values may come from any client, but hardly any contain something to escape.
    private static func escaped(_ value: String) -> String {
        guard value.utf8.contains(where: { #"\""#.utf8.contains($0) || $0 == UInt8(ascii: "\n") }) else { return value }
        return value.replacing("\\", with: "\\\\").replacing("\"", with: "\\\"").replacing("\n", with: "\\n")
    }
}
