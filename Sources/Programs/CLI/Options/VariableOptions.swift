import ArgumentParser

/// The options that set the variables of a cluster's profiles.
struct VariableOptions: ParsableArguments, Sendable {
    @Option(
        name: .customLong("set"),
        help: ArgumentHelp("The value of a variable of the profiles. May be repeated.", valueName: "name=value"),
        transform: KeyValueArgument.init)
    var values: [KeyValueArgument] = []

    @Option(
        name: .customLong("variables-from"),
        help: ArgumentHelp("A Secret with the values of sensitive variables. May be repeated.", valueName: "secret"))
    var secrets: [String] = []
}
