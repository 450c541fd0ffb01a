public import ArgumentParser
public import Daemon
public import Simulator

extension LogFormat: ExpressibleByArgument {}

extension SimulationWorld: ExpressibleByArgument {}
