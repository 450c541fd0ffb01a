/// The lines of one metric family in Prometheus' text format, version 0.0.4.
struct FamilyText {
    var name: String
    var text: String

    init(_ name: String, _ type: String, _ help: String) {
        self.name = name
        text = "# HELP \(name) \(help)\n# TYPE \(name) \(type)\n"
    }

    mutating func add(_ suffix: String, _ labels: String, _ value: String) {
        text += name + suffix + (labels.isEmpty ? "" : "{\(labels)}") + " \(value)\n"
    }
}
